# An application with `claviger cache serve` beside it, which scales with its load; see docs/guides/caching.md.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  # There is no `replicas`, because applying the file again would undo what the autoscaler has chosen.
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      nodeSelector: {topology.kubernetes.io/region: eu-west-1}
      securityContext:
        runAsNonRoot: true
        # Both containers get this group, which may open the socket.
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        - name: claviger-cache
          # This makes it a sidecar, which starts before the application and stops after it.
          restartPolicy: Always
          image: registry.example/claviger:0.4.0
          command: [claviger, cache, serve]
          args:
            - --socket=/run/claviger/cache.sock
            - --allow-user=1000
            - --identity=/etc/claviger/identity
            - --endpoint=eu-1.keys.example:7201
            - --endpoint=eu-2.keys.example:7201
            - --endpoint=eu-3.keys.example:7201
            - --region=eu-west
            - --jurisdiction=EU
            - --metrics-address=0.0.0.0:7313
          ports:
            - {name: cache-metrics, containerPort: 7313}
          # Neither probe depends on the federation, so an outage restarts no sidecar and empties no cache.
          startupProbe:
            httpGet: {path: /readyz, port: 7313}
            periodSeconds: 1
            failureThreshold: 30
          livenessProbe:
            httpGet: {path: /livez, port: 7313}
            timeoutSeconds: 5
          securityContext:
            runAsUser: 65532
            runAsGroup: 65532
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 512Mi}
          volumeMounts:
            - {name: claviger-socket, mountPath: /run/claviger}
            - {name: claviger-identity, mountPath: /etc/claviger/identity, readOnly: true}
      containers:
        - name: shop
          image: registry.example/shop:1
          env:
            - {name: CACHE_ADDRESS, value: "unix:///run/claviger/cache.sock"}
          securityContext:
            runAsUser: 1000
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          # The autoscaler can compute a utilization only if every container has a request.
          resources:
            requests: {cpu: 500m, memory: 256Mi}
          # The application gets the socket, and not the identity.
          volumeMounts:
            - {name: claviger-socket, mountPath: /run/claviger, readOnly: true}
      volumes:
        - name: claviger-socket
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
        # The Secret has ca.pem, cert.pem and key.pem from `claviger ca issue`. The mode is 0440.
        - name: claviger-identity
          secret: {secretName: shop-claviger-identity, defaultMode: 288}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: shop
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: shop}
  minReplicas: 2
  maxReplicas: 50
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: 70}
