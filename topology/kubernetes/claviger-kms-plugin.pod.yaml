# /etc/kubernetes/manifests/claviger-kms-plugin.yaml: a static pod, in place of the systemd unit.
# It uses no Secret, no ServiceAccount and no cluster DNS, so that it runs before there is an API server.
apiVersion: v1
kind: Pod
metadata:
  name: claviger-kms-plugin
  namespace: kube-system
spec:
  hostNetwork: true
  dnsPolicy: Default
  automountServiceAccountToken: false
  priorityClassName: system-node-critical
  # The kubelet does not look up the class of a static pod.
  priority: 2000001000
  terminationGracePeriodSeconds: 15
  containers:
    - name: plugin
      image: registry.example/claviger:0.4.0
      command: [claviger-kms-plugin]
      args: [--config, /etc/claviger/plugin.yaml, --health-address, "127.0.0.1:7312"]
      # This probe passes while the federation is away, because a restart would not help.
      livenessProbe:
        httpGet: {host: 127.0.0.1, port: 7312, path: /livez}
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        httpGet: {host: 127.0.0.1, port: 7312, path: /readyz}
        timeoutSeconds: 5
      securityContext:
        # The files and the directory of the host belong to root.
        runAsUser: 0
        runAsGroup: 0
        readOnlyRootFilesystem: true
        allowPrivilegeEscalation: false
        seccompProfile: {type: RuntimeDefault}
        capabilities: {drop: [ALL], add: [CHOWN, FOWNER]}
      resources:
        requests: {cpu: 50m, memory: 64Mi}
        limits: {memory: 512Mi}
      volumeMounts:
        - {name: configuration, mountPath: /etc/claviger, readOnly: true}
        # The directory, not the socket: a mounted file would go on pointing at the socket of a plugin that is gone.
        - {name: socket, mountPath: /run/claviger}
  volumes:
    - name: configuration
      hostPath: {path: /etc/claviger, type: Directory}
    - name: socket
      hostPath: {path: /run/claviger, type: DirectoryOrCreate}
