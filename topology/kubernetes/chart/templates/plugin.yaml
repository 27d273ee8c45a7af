{{- if .Values.plugin.enabled }}
{{- $labels := printf "{app.kubernetes.io/name: claviger-kms-plugin, app.kubernetes.io/instance: %q}" .Release.Name }}
# It uses no Secret, ConfigMap or cluster DNS: the API server may need the plugin to read them.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ .Release.Name }}-kms-plugin
  labels: {{ $labels }}
spec:
  minReadySeconds: 30
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
    spec:
      nodeSelector: {{- toYaml .Values.plugin.nodeSelector | nindent 8 }}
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
          args: [--config, /etc/claviger/plugin.yaml]
          securityContext:
            # The files and the directory of the host belong to root.
            runAsUser: 0
            runAsGroup: 0
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            seccompProfile: {type: RuntimeDefault}
            capabilities: {drop: [ALL], add: [CHOWN, FOWNER]}
          resources: {{- toYaml .Values.plugin.resources | nindent 12 }}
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
