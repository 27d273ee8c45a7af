{{- $signer := .Values.signerServer | default dict }}
{{- if $signer.enabled }}
{{- if .Values.nodes }}
{{- fail "signerServer needs a release and a namespace without nodes, since whoever reads its Secret can be any operator" }}
{{- end }}
{{- if not $signer.authoritySecret }}
{{- fail "signerServer needs authoritySecret, a Secret with the files of the authority's folder" }}
{{- end }}
{{- if and $signer.files (not $signer.callers) }}{{ fail "signerServer.files needs signerServer.callers" }}{{ end }}
{{- if and $signer.callers (not $signer.endpoints) }}
{{- fail "signerServer.callers needs signerServer.endpoints, at which the signer learns what is revoked" }}
{{- end }}
{{- $name := printf "%s-signer" .Release.Name }}
{{- $labels := printf "{app.kubernetes.io/name: claviger-signer, app.kubernetes.io/instance: %q}" .Release.Name }}
{{- $object := dict "root" . "name" $name "labels" $labels }}
{{- $service := $signer.service | default dict }}
{{- if $signer.callers }}
---
apiVersion: v1
kind: ConfigMap
{{ include "claviger.metadata" $object }}
data: {{- include "claviger.signerFiles" $signer | nindent 2 }}
{{- end }}
---
# Without its state, the signer would give each node's name to another key.
{{ include "claviger.keptClaim" (dict "root" . "name" $name "labels" $labels "size" ($signer.storage | default "1Gi")) }}
---
apiVersion: v1
kind: Service
{{ include "claviger.metadata" (dict "root" . "name" $name "labels" $labels "annotations" $service.annotations) }}
spec:
  {{- include "claviger.exposure" (dict "service" $service "name" $name) | nindent 2 }}
  selector: {{ $labels }}
  ports:
    - {name: signer, port: 7401{{ with $service.nodePort }}, nodePort: {{ . }}{{ end }}}
---
apiVersion: apps/v1
kind: Deployment
{{ include "claviger.metadata" $object }}
spec:
  replicas: 1
  # Only one signer can hold the state.
  strategy: {type: Recreate}
  selector:
    matchLabels: {{ $labels }}
  template:
    {{- include "claviger.pod" (dict "root" . "kind" "signer" "template" (include "claviger.signerPod" $object)) | nindent 4 }}
{{- end }}

{{/* The data of the signer's ConfigMap. Takes `signerServer`. */}}
{{- define "claviger.signerFiles" -}}
callers.yaml: {{ include "claviger.publicText" (list "signerServer.callers" .callers) }}
{{- range $file, $text := .files }}
{{ quote $file }}: {{ include "claviger.publicText" (list (printf "signerServer.files.%s" $file) $text) }}
{{- end }}
{{- end }}

{{- define "claviger.signerPod" -}}
{{- $signer := .root.Values.signerServer -}}
metadata:
  labels: {{ .labels }}
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  imagePullSecrets: {{ toJson .root.Values.image.pullSecrets }}
  securityContext:
    {{- include "claviger.podUser" . | nindent 4 }}
    fsGroupChangePolicy: OnRootMismatch
  containers:
    - name: signer
      command: [claviger, ca, serve]
      args:
        - --ca=/etc/claviger/authority
        - --state=/var/lib/claviger/signer
        - --listen=0.0.0.0:7401
        {{- if $signer.callers }}
        - --callers=/etc/claviger/callers/callers.yaml
        {{- end }}
        {{- range $signer.endpoints }}
        - {{ printf "--endpoint=%s" . | quote }}
        {{- end }}
      {{- include "claviger.container" .root | nindent 6 }}
      terminationMessagePolicy: FallbackToLogsOnError
      resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 512Mi}}
      volumeMounts:
        - {name: authority, mountPath: /etc/claviger/authority, readOnly: true}
        - {name: state, mountPath: /var/lib/claviger}
        {{- if $signer.callers }}
        - {name: callers, mountPath: /etc/claviger/callers, readOnly: true}
        {{- end }}
      ports:
        - {name: signer, containerPort: 7401}
      # No other probe: the signer must stay reachable while the nodes are away, since they may be waiting for it.
      startupProbe: {tcpSocket: {port: signer}, periodSeconds: 2, failureThreshold: 60}
  volumes:
    - name: authority
      secret: {secretName: {{ quote $signer.authoritySecret }}, defaultMode: 288}
    - name: state
      persistentVolumeClaim: {claimName: {{ .name }}}
    {{- if $signer.callers }}
    - name: callers
      configMap: {name: {{ .name }}}
    {{- end }}
{{- end }}
