{{- /* A release without nodes has this hook too, since it may have had some. */}}
{{- if (.Values.upgrade | default dict).enabled }}
{{- $name := printf "%s-departures" .Release.Name }}
{{- $annotations := include "claviger.hookAnnotations" (dict "phase" "before" "weight" -6) | fromJson }}
{{- $hook := dict "root" . "name" $name "enrolls" (and .Values.upgrade.name (include "claviger.enrolls" .)) }}
{{ include "claviger.hookAccount" (dict "root" . "name" $name "annotations" $annotations "rules" (include "claviger.departureRules" $hook)) }}
---
{{ include "claviger.hookJob" (dict "root" . "name" $name "phase" "before" "weight" -5 "parts" (include "claviger.departureParts" $hook)) }}
{{- end }}

{{- define "claviger.departureRules" -}}
- {apiGroups: [apps], resources: [statefulsets], verbs: [list]}
{{- if .enrolls }}
- {apiGroups: [""], resources: [serviceaccounts/token], verbs: [create], resourceNames: [{{ .root.Release.Name }}-upgrade]}
{{- end }}
{{- end }}

{{/* The volumes are optional, because a first install has none of them, and drops no node. */}}
{{- define "claviger.departureParts" -}}
{{- $values := .root.Values }}
{{- $release := .root.Release -}}
container:
  name: departures
  command: [claviger, kubernetes, release, departures]
  args:
    - --namespace={{ $release.Namespace }}
    - --release={{ $release.Name }}
    {{- range $values.nodes }}
    - --node={{ .name }}
    {{- end }}
    - --topology=/etc/claviger/topology/topology.yaml
    - --identity=/etc/claviger/identity
    {{- if .enrolls }}
    - --signer={{ $values.signer }}
    - --ca=/etc/claviger/authorities/ca.pem
    - --name={{ $values.upgrade.name }}
    - --token-file=/etc/claviger/identity/token
    - --request-token={{ include "claviger.signerAudience" .root }}
    {{- end }}
  env:
    - {name: CLAVIGER_ENDPOINT, value: {{ include "claviger.endpoints" .root | quote }}}
  volumeMounts:
    - {name: topology, mountPath: /etc/claviger/topology, readOnly: true}
    - {name: identity, mountPath: /etc/claviger/identity}
    {{- if .enrolls }}
    - {name: authorities, mountPath: /etc/claviger/authorities, readOnly: true}
    {{- end }}
spec:
  serviceAccountName: {{ .name }}
  automountServiceAccountToken: true
  volumes:
    - name: topology
      configMap: {name: {{ $release.Name }}-topology, optional: true}
    - name: identity
      {{- with $values.upgrade.identitySecret }}
      secret: {secretName: {{ quote . }}, defaultMode: 288, optional: true}
      {{- else }}
      emptyDir: {medium: Memory, sizeLimit: 1Mi}
      {{- end }}
    {{- if .enrolls }}
    - name: authorities
      configMap: {name: {{ $release.Name }}-authorities, optional: true}
    {{- end }}
{{- end }}
