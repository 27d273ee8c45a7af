{{- $names := list }}
{{- if include "claviger.enrolls" . }}
{{- range include "claviger.nodes" . | fromJsonArray }}
{{- if .seals.passphrase }}{{ $names = append $names .name }}{{ end }}
{{- end }}
{{- end }}
{{- if $names }}
{{- $hook := dict "root" . "name" (printf "%s-passphrases" .Release.Name) "nodes" $names }}
{{- $annotations := include "claviger.hookAnnotations" (dict "phase" "before" "weight" -2) | fromJson }}
# The Secrets are no part of the release, so nothing that Helm or Argo CD does replaces or deletes them.
{{ include "claviger.hookAccount" (dict "root" . "name" $hook.name "annotations" $annotations "rules" (include "claviger.passphraseRules" $hook)) }}
---
{{ include "claviger.hookJob" (dict "root" . "name" $hook.name "phase" "before" "weight" -1 "parts" (include "claviger.passphraseParts" $hook)) }}
{{- end }}

{{- define "claviger.passphraseRules" -}}
# Kubernetes cannot limit a creation to names. The hook can read and change no Secret.
- {apiGroups: [""], resources: [secrets], verbs: [create]}
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get]
  resourceNames:
    {{- range .nodes }}
    - data-{{ $.root.Release.Name }}-{{ . }}-0
    {{- end }}
{{- end }}

{{- define "claviger.passphraseParts" -}}
container:
  name: passphrases
  command: [claviger, kubernetes, release, passphrases]
  args:
    - --namespace={{ .root.Release.Namespace }}
    - --release={{ .root.Release.Name }}
    {{- range .nodes }}
    - --node={{ . }}
    {{- end }}
spec:
  serviceAccountName: {{ .name }}
  automountServiceAccountToken: true
{{- end }}
