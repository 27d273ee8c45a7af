{{- if .Values.plugin.enabled }}
{{- $labels := printf "{%s}" (include "claviger.pluginLabels" .) }}
{{- if and .Values.plugin.healthPort (eq (toString .Values.plugin.healthPort) (toString .Values.plugin.metricsPort)) }}
{{- fail "plugin.healthPort and plugin.metricsPort must differ" }}
{{- end }}
# It uses no Secret, ConfigMap or cluster DNS: the API server may need the plugin to read them.
apiVersion: apps/v1
kind: DaemonSet
{{ include "claviger.metadata" (dict "root" $ "name" (printf "%s-kms-plugin" .Release.Name) "labels" $labels) }}
spec:
  minReadySeconds: 30
  selector:
    matchLabels: {{ $labels }}
  template:
    {{- include "claviger.pod" (dict "root" . "kind" "plugin" "template" (include "claviger.pluginPod" .)) | nindent 4 }}
{{- end }}

{{- define "claviger.pluginPod" -}}
metadata:
  labels: { {{- include "claviger.pluginLabels" . -}} }
spec:
  nodeSelector: {{- toYaml .Values.plugin.nodeSelector | nindent 4 }}
  tolerations: [{operator: Exists}]
  hostNetwork: true
  dnsPolicy: Default
  automountServiceAccountToken: false
  priorityClassName: system-node-critical
  terminationGracePeriodSeconds: 15
  containers:
    - name: plugin
      image: {{ include "claviger.image" . }}
      command: [claviger-kms-plugin]
      args:
        - --config=/etc/claviger/plugin.yaml
        {{- with .Values.plugin.healthPort }}
        - --health-address=127.0.0.1:{{ . }}
        {{- end }}
        {{- with .Values.plugin.metricsPort }}
        # The brackets are required for an IPv6 address, and allowed for any other.
        - --metrics-address=[$(HOST_IP)]:{{ . }}
      env:
        - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
      ports:
        - {name: metrics, containerPort: {{ . }}}
        {{- end }}
      {{- with .Values.plugin.healthPort }}
      # This probe passes while the federation is away, because a restart would not help.
      livenessProbe:
        httpGet: {host: 127.0.0.1, port: {{ . }}, path: /livez}
        timeoutSeconds: 5
        failureThreshold: 6
      # An update stops at the first plugin that cannot use its keys.
      readinessProbe:
        httpGet: {host: 127.0.0.1, port: {{ . }}, path: /readyz}
        timeoutSeconds: 5
      {{- end }}
      securityContext:
        # The files and the directory of the host belong to root.
        runAsUser: 0
        runAsGroup: 0
        readOnlyRootFilesystem: true
        allowPrivilegeEscalation: false
        seccompProfile: {type: RuntimeDefault}
        capabilities: {drop: [ALL], add: [CHOWN, FOWNER]}
      resources: {{- toYaml .Values.plugin.resources | nindent 8 }}
      volumeMounts:
        - {name: configuration, mountPath: /etc/claviger, readOnly: true}
        # The directory, not the socket: a mounted file would go on pointing at the socket of a plugin that is gone.
        - {name: socket, mountPath: /run/claviger}
  volumes:
    - name: configuration
      hostPath: {path: /etc/claviger, type: Directory}
    - name: socket
      hostPath: {path: /run/claviger, type: DirectoryOrCreate}
{{- end }}
