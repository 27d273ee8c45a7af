{{- if include "claviger.enrolls" . }}
apiVersion: v1
kind: ConfigMap
{{ include "claviger.metadata" (dict "root" . "name" (printf "%s-authorities" .Release.Name)) }}
data:
  ca.pem: {{ include "claviger.publicText" (list "enrollment.authorities" .Values.enrollment.authorities) }}
{{- end }}
