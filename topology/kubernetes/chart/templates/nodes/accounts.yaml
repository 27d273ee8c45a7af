{{- $made := dict }}
{{- range include "claviger.nodes" . | fromJsonArray }}
{{- if and .account.create (not (hasKey $made .account.name)) }}
{{- $_ := set $made .account.name true }}
---
{{ include "claviger.account" (dict "root" $ "name" .account.name "annotations" .account.annotations) }}
{{- end }}
{{- end }}
