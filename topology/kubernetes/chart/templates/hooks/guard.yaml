{{- /*
The hooks come from the new values, so an upgrade that forgets its values would have none, and would delete every node.
The installed release therefore has a mark. It is an empty Secret because Helm may always read Secrets.
*/}}
{{- $name := printf "%s-has-hooks" .Release.Name }}
{{- $isEnabled := (.Values.upgrade | default dict).enabled }}
{{- if $isEnabled }}
apiVersion: v1
kind: Secret
{{ include "claviger.metadata" (dict "root" . "name" $name) }}
{{- else if and .Release.IsUpgrade (kindIs "invalid" $isEnabled) (lookup "v1" "Secret" .Release.Namespace $name) }}
{{- fail "the release has hooks, but these values lack upgrade.enabled: add --values or --reuse-values, or set it to false" }}
{{- end }}
