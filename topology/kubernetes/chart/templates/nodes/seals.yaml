{{- range include "claviger.nodes" . | fromJsonArray }}
---
apiVersion: v1
kind: ConfigMap
{{ include "claviger.metadata" (dict "root" $ "name" (printf "%s-seals" .fullName) "labels" .labels) }}
data:
  seals.yaml: {{ include "claviger.sealsFile" . | toJson }}
  {{- range $file, $text := .seals.files }}
  {{ quote $file }}: {{ toJson $text }}
  {{- end }}
{{- end }}
