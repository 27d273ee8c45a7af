# Made from the chart by packaging/test-kubernetes --update; see docs/guides/kubernetes-nodes.md.
---
# Source: claviger/templates/plugin.yaml
# It uses no Secret, ConfigMap or cluster DNS: the API server may need the plugin to read them.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: "claviger-kms-plugin"
  labels: {"app.kubernetes.io/instance":"claviger","app.kubernetes.io/name":"claviger-kms-plugin"}
spec:
  minReadySeconds: 30
  selector:
    matchLabels: {app.kubernetes.io/name: claviger-kms-plugin, app.kubernetes.io/instance: "claviger"}
  template:
    metadata:
      labels: {app.kubernetes.io/name: claviger-kms-plugin, app.kubernetes.io/instance: "claviger"}
    spec:
      nodeSelector:
        node-role.kubernetes.io/control-plane: ""
      tolerations: [{operator: Exists}]
      hostNetwork: true
      dnsPolicy: Default
      automountServiceAccountToken: false
      priorityClassName: system-node-critical
      terminationGracePeriodSeconds: 15
      containers:
        - name: plugin
          image: "registry.example/claviger:0.4.0"
          command: [claviger-kms-plugin]
          args:
            - --config=/etc/claviger/plugin.yaml
            - --health-address=127.0.0.1:7312
          # This probe passes while the federation is away, because a restart would not help.
          livenessProbe:
            httpGet: {host: 127.0.0.1, port: 7312, path: /livez}
            timeoutSeconds: 5
            failureThreshold: 6
          # An update stops at the first plugin that cannot use its keys.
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
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 64Mi
          volumeMounts:
            - {name: configuration, mountPath: /etc/claviger, readOnly: true}
            # The directory, not the socket: a mounted file would go on pointing at the socket of a plugin that is gone.
            - {name: socket, mountPath: /run/claviger}
      volumes:
        - name: configuration
          hostPath: {path: /etc/claviger, type: Directory}
        - name: socket
          hostPath: {path: /run/claviger, type: DirectoryOrCreate}
