{{- /* A release without nodes has this hook too, since it may have had some. */}}
{{- if (.Values.upgrade | default dict).enabled }}
{{- $name := printf "%s-departures" .Release.Name }}
{{- $annotations := include "claviger.hookAnnotations" (dict "phase" "before" "weight" -6) | fromJson }}
{{- $rules := `- {apiGroups: [""], resources: [pods], verbs: [list]}` }}
{{ include "claviger.hookAccount" (dict "root" . "name" $name "annotations" $annotations "rules" $rules) }}
---
{{ include "claviger.hookJob" (dict "root" . "name" $name "phase" "before" "weight" -5 "parts" (include "claviger.departureParts" .)) }}
{{- end }}

{{- define "claviger.departureParts" -}}
container:
  name: departures
  command: [claviger, kubernetes, release, departures]
  args:
    - --namespace={{ .Release.Namespace }}
    - --release={{ .Release.Name }}
    {{- range .Values.nodes }}
    - --node={{ .name }}
    {{- end }}
spec:
  serviceAccountName: {{ .Release.Name }}-departures
  automountServiceAccountToken: true
{{- end }}
