{{- define "claviger.image" -}}
{{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
{{- end }}

{{- define "claviger.nodeLabels" -}}
app.kubernetes.io/name: clavigerd, app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* What the container that joins and the node's own have in common. */}}
{{- define "claviger.nodeContainer" -}}
image: {{ include "claviger.image" . }}
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities: {drop: [ALL]}
resources: {{- toYaml .Values.resources | nindent 2 }}
volumeMounts:
  - {name: data, mountPath: /var/lib/claviger}
  - {name: audit, mountPath: /var/lib/claviger/audit}
  - {name: topology, mountPath: /etc/claviger/topology, readOnly: true}
  - {name: secret, mountPath: /etc/claviger/secret, readOnly: true}
{{- end }}
