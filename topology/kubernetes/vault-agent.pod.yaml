# A client of the Vault API with `claviger proxy` and OpenBao's Agent beside it; see docs/guides/secrets-in-pods.md.
# A client that logs in by itself needs only the proxy, the volume `token` and the two variables.
apiVersion: v1
kind: Pod
metadata: {name: shop, namespace: shop}
spec:
  serviceAccountName: shop
  nodeSelector: {topology.kubernetes.io/region: eu-west-1}
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    seccompProfile: {type: RuntimeDefault}
  initContainers:
    - name: claviger-proxy
      # This makes it a sidecar, which starts before the client and stops after it.
      restartPolicy: Always
      image: registry.example/claviger:0.4.0
      command: [claviger, proxy, eu]
      args:
        - --listen=127.0.0.1:7700
        - --ca=/etc/claviger/authority/ca.pem
        - --jurisdiction=EU
        - --node
        - eu-1.keys.example:7701
        - eu-2.keys.example:7701
        - eu-3.keys.example:7701
      securityContext:
        readOnlyRootFilesystem: true
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
      resources:
        requests: {cpu: 50m, memory: 64Mi}
        limits: {memory: 512Mi}
      volumeMounts:
        - {name: claviger-ca, mountPath: /etc/claviger/authority, readOnly: true}
    - name: agent
      restartPolicy: Always
      image: registry.example/openbao:2.7
      command: [bao, agent, -config=/etc/agent/agent.hcl]
      # The client starts when its file is there.
      startupProbe:
        exec: {command: [test, -e, /run/shop/db-password]}
        periodSeconds: 1
        failureThreshold: 120
      securityContext:
        readOnlyRootFilesystem: true
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
      resources:
        requests: {cpu: 50m, memory: 64Mi}
        limits: {memory: 256Mi}
      volumeMounts:
        - {name: agent, mountPath: /etc/agent, readOnly: true}
        - {name: token, mountPath: /var/run/secrets/claviger, readOnly: true}
        - {name: secrets, mountPath: /run/shop}
  containers:
    - name: shop
      image: registry.example/shop:1
      env:
        - {name: VAULT_ADDR, value: "http://127.0.0.1:7700"}
        - {name: VAULT_NAMESPACE, value: eu/acme}
      volumeMounts:
        - {name: secrets, mountPath: /run/shop, readOnly: true}
  volumes:
    - name: claviger-ca
      configMap: {name: claviger-ca}
    # The ConfigMap has the guide's agent.hcl.
    - name: agent
      configMap: {name: shop-agent}
    - name: token
      projected:
        sources:
          - serviceAccountToken: {path: token, audience: claviger, expirationSeconds: 600}
    # The secret stays in memory, and reaches no disk of the node.
    - name: secrets
      emptyDir: {medium: Memory}
