{{- if include "claviger.enrolls" . }}
apiVersion: v1
kind: ConfigMap
{{ include "claviger.metadata" (dict "root" . "name" (printf "%s-authorities" .Release.Name)) }}
data:
  ca.pem: {{ toJson .Values.enrollment.authorities }}
{{- end }}
