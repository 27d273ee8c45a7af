{{- if include "claviger.hasHooks" . }}
{{- $name := printf "%s-check" .Release.Name }}
{{- $annotations := include "claviger.hookAnnotations" (dict "phase" "before" "weight" -4) | fromJson }}
# A copy that no node mounts. Helm changes the nodes' files only after the check has passed.
apiVersion: v1
kind: ConfigMap
{{ include "claviger.metadata" (dict "root" . "name" $name "annotations" $annotations) }}
data:
  {{- with .Values.topology }}
  topology.yaml: {{ toJson . }}
  {{- end }}
  {{- range include "claviger.nodes" . | fromJsonArray }}
  {{ .name }}.seals.yaml: {{ include "claviger.sealsFile" . | toJson }}
  {{- end }}
---
{{ include "claviger.hookJob" (dict "root" . "name" $name "phase" "before" "weight" -3 "parts" (include "claviger.checkParts" .)) }}
{{- end }}

{{- define "claviger.checkParts" -}}
container:
  name: check
  command: [claviger, kubernetes, release, check]
  args:
    {{- if .Values.topology }}
    - --topology=/etc/claviger/new/topology.yaml
    - --former-topology=/etc/claviger/topology/topology.yaml
    {{- else }}
    - --topology=/etc/claviger/topology/topology.yaml
    {{- end }}
    - --seals=/etc/claviger/new
    {{- range $port, $number := .Values.ports }}
    - --{{ $port }}-port={{ $number }}
    {{- end }}
    {{- range include "claviger.nodes" . | fromJsonArray }}
    - --node={{ .name }}
    {{- with .uri }}
    - --enrolls={{ . }}
    {{- end }}
    {{- end }}
  volumeMounts:
    - {name: new, mountPath: /etc/claviger/new, readOnly: true}
    - {name: topology, mountPath: /etc/claviger/topology, readOnly: true}
spec:
  volumes:
    - name: new
      configMap: {name: {{ .Release.Name }}-check}
    - name: topology
      configMap: {name: {{ .Release.Name }}-topology, optional: true}
{{- end }}
