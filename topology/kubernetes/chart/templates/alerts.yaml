{{- $alerts := .Values.jobAlerts | default dict }}
{{- if $alerts.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
{{ include "claviger.metadata" (dict "root" $ "name" (printf "%s-jobs" .Release.Name) "labels" (toJson ($alerts.labels | default dict))) }}
spec:
  {{- /* Each release watches its own namespace. */}}
  {{- $scope := printf "namespace=%q,cronjob=~" .Release.Namespace }}
  {{- .Files.Get "files/cronjob-alerts.yaml" | replace "cronjob=~" $scope | nindent 2 }}
{{- end }}
