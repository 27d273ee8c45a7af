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

{{- define "claviger.proxyLabels" -}}
app.kubernetes.io/name: claviger-proxy, app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Shows a Secret of the type kubernetes.io/tls as cert.pem and key.pem, with mode 0440. */}}
{{- define "claviger.certificateVolume" -}}
secret:
  secretName: {{ quote . }}
  defaultMode: 288
  items: [{key: tls.crt, path: cert.pem}, {key: tls.key, path: key.pem}]
{{- end }}
