{{- if include "claviger.hasHooks" . }}
{{- $name := printf "%s-upgrade" .Release.Name }}
{{- /* A budget that refuses every eviction asks for `doctor --without`, which the hook runs. */}}
{{- $hook := dict "root" . "name" $name "evicts" (lt (include "claviger.minAvailable" . | int) (len .Values.nodes)) }}
{{ include "claviger.hookAccount" (dict "root" . "name" $name "rules" (include "claviger.restartRules" $hook)) }}
---
{{ include "claviger.hookJob" (dict "root" . "name" $name "phase" "after" "weight" 0 "parts" (include "claviger.restartParts" $hook)) }}
{{- end }}

{{- define "claviger.restartRules" -}}
{{- $sets := list }}
{{- $pods := list }}
{{- range .root.Values.nodes }}
{{- $sets = append $sets (printf "%s-%s" $.root.Release.Name .name) }}
{{- $pods = append $pods (printf "%s-%s-0" $.root.Release.Name .name) }}
{{- end -}}
- {apiGroups: [apps], resources: [statefulsets], verbs: [get], resourceNames: {{ toJson $sets }}}
# A budget can refuse the eviction of a pod that is broken already.
- {apiGroups: [""], resources: [pods], verbs: [get, delete], resourceNames: {{ toJson $pods }}}
{{- if .evicts }}
- {apiGroups: [""], resources: [pods/eviction], verbs: [create], resourceNames: {{ toJson $pods }}}
{{- end }}
{{- if not .root.Values.topology }}
- {apiGroups: [""], resources: [configmaps], verbs: [get], resourceNames: [{{ .root.Release.Name }}-topology]}
{{- end }}
{{- end }}

{{- define "claviger.restartParts" -}}
{{- $values := .root.Values }}
{{- $upgrade := $values.upgrade -}}
container:
  name: restart
  command: [claviger, kubernetes, release, restart]
  args:
    - --namespace={{ .root.Release.Namespace }}
    - --release={{ .root.Release.Name }}
    {{- range $values.nodes }}
    - --node={{ .name }}
    {{- end }}
    - --topology=/etc/claviger/topology/topology.yaml
    - --wait={{ $upgrade.waitSeconds | default 240 | int }}
    {{- if not $values.topology }}
    - --follow-config-map
    {{- end }}
    {{- if not .evicts }}
    - --ignore-budget
    {{- end }}
    {{- if $upgrade.allowOutage }}
    - --allow-outage
    {{- end }}
    {{- if $upgrade.identitySecret }}
    - --identity=/etc/claviger/identity
    {{- else }}
    # The command enrolls only when it needs the federation, which a first install does not have yet.
    {{- include "claviger.enrollmentArguments" (dict "root" .root "name" $upgrade.name "folder" "/etc/claviger/identity") | nindent 4 }}
    {{- end }}
  env:
    - {name: CLAVIGER_ENDPOINT, value: {{ include "claviger.endpoints" .root | quote }}}
  volumeMounts:
    - {name: topology, mountPath: /etc/claviger/topology, readOnly: true}
    - {name: identity, mountPath: /etc/claviger/identity}
    {{- if not $upgrade.identitySecret }}
    - {name: enrollment, mountPath: /etc/claviger/enrollment, readOnly: true}
    {{- end }}
spec:
  serviceAccountName: {{ .name }}
  automountServiceAccountToken: true
  volumes:
    - name: topology
      configMap: {name: {{ .root.Release.Name }}-topology}
    {{- include "claviger.hookIdentityVolumes" .root | nindent 4 }}
{{- end }}
