# Made from the chart by packaging/test-kubernetes --update; see docs/guides/kubernetes-nodes.md.
---
# Source: claviger/templates/nodes/budget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: "claviger-nodes"
spec:
  # All nodes in this cluster but one. maxUnavailable would not count a node whose StatefulSet is scaled to zero.
  minAvailable: 2
  selector:
    matchLabels: {app.kubernetes.io/name: clavigerd, app.kubernetes.io/instance: "claviger"}
---
# Source: claviger/templates/nodes/seals.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: "claviger-eu-1-seals"
  labels: {"app.kubernetes.io/instance":"claviger","app.kubernetes.io/name":"clavigerd","claviger/node":"eu-1"}
data:
  seals.yaml: "seals: {}"
---
# Source: claviger/templates/nodes/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: "claviger-eu-1"
  labels: {"app.kubernetes.io/instance":"claviger","app.kubernetes.io/name":"clavigerd","claviger/node":"eu-1"}
  annotations: {}
spec:
  type: ClusterIP
  # A node becomes ready only after its peers have reached it.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: clavigerd, app.kubernetes.io/instance: "claviger", claviger/node: "eu-1"}
  ports:
    - {name: peer, port: 7101}
    - {name: api, port: 7201}
---
# Source: claviger/templates/nodes/statefulsets.yaml
# One for each node: a node has its own region and Secret, and any one of them may be removed.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: "claviger-eu-1"
  labels: {"app.kubernetes.io/instance":"claviger","app.kubernetes.io/name":"clavigerd","claviger/node":"eu-1"}
spec:
  replicas: 1
  serviceName: claviger-eu-1
  # A new image would restart all nodes at once. Delete their pods one after the other.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {app.kubernetes.io/name: clavigerd, app.kubernetes.io/instance: "claviger", claviger/node: "eu-1"}
  template:
    metadata:
      labels: {"app.kubernetes.io/instance":"claviger","app.kubernetes.io/name":"clavigerd","claviger/node":"eu-1"}
    spec:
      serviceAccountName: ""
      serviceAccount: ""
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      imagePullSecrets: []
      tolerations: []
      nodeSelector:
        topology.kubernetes.io/region: "eu-west"
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: clavigerd, app.kubernetes.io/instance: "claviger"}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
        # Otherwise each start would open the node's files to the group.
        fsGroupChangePolicy: OnRootMismatch
      containers:
        - name: node
          command: [clavigerd]
          args:
            - --topology=/etc/claviger/topology/topology.yaml
            - --node=eu-1
            - --data=/var/lib/claviger
            - --seal-passphrase-file=/etc/claviger/secret/passphrase
            - --seals=/etc/claviger/seals/seals.yaml
            - --profile=production
            - --identity=/etc/claviger/secret
          image: "registry.example/claviger:0.4.0"
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          resources:
            limits:
              memory: 4Gi
            requests:
              cpu: "1"
              memory: 1Gi
          volumeMounts:
            - {name: data, mountPath: /var/lib/claviger}
            - {name: audit, mountPath: /var/lib/claviger/audit}
            - {name: topology, mountPath: /etc/claviger/topology, readOnly: true}
            - {name: secret, mountPath: /etc/claviger/secret, readOnly: true}
            # No subPath: a kubelet brings changes only to a whole directory, and `claviger seal add` needs them.
            - {name: seals, mountPath: /etc/claviger/seals, readOnly: true}
          ports:
            - {name: api, containerPort: 7201}
            - {name: metrics, containerPort: 7301}
            - {name: peer, containerPort: 7101}
          startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 2, failureThreshold: 150}
          livenessProbe: {httpGet: {path: /livez, port: metrics}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2}
      volumes:
        - name: topology
          configMap: {name: claviger-topology}
        - name: seals
          configMap: {name: claviger-eu-1-seals}
        - name: secret
          # Mode 0440.
          secret: {secretName: claviger-eu-1, defaultMode: 288}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
    - metadata: {name: audit}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
