{{- range include "claviger.nodes" . | fromJsonArray }}
---
apiVersion: v1
kind: ConfigMap
{{ include "claviger.metadata" (dict "root" $ "name" (printf "%s-seals" .fullName) "labels" .labels) }}
data:
  seals.yaml: {{ include "claviger.sealsFile" . | toJson }}
  {{- range $file, $text := .seals.files }}
  {{- /* The values of a release without hooks may be those of 0.3, which stay valid. */}}
  {{- if include "claviger.hasHooks" $ }}{{ $_ := include "claviger.publicText" (list (printf "seals.files.%s" $file) $text) }}{{ end }}
  {{ quote $file }}: {{ toJson $text }}
  {{- end }}
{{- end }}
