# A client of the AWS KMS API with `claviger proxy` beside it; see docs/guides/running-the-proxy.md.
apiVersion: v1
kind: Pod
metadata:
  name: shop
spec:
  nodeSelector: {topology.kubernetes.io/region: eu-west-1}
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
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        readOnlyRootFilesystem: true
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
      resources:
        requests: {cpu: 50m, memory: 64Mi}
        limits: {memory: 512Mi}
      volumeMounts:
        - {name: claviger-ca, mountPath: /etc/claviger/authority, readOnly: true}
  containers:
    - name: shop
      image: registry.example/shop:1
      env:
        - {name: AWS_ENDPOINT_URL_KMS, value: "http://127.0.0.1:7700"}
        - {name: AWS_REGION, value: eu}
      # The Secret has AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY from `claviger credential create`.
      envFrom:
        - secretRef: {name: shop-kms}
  volumes:
    - name: claviger-ca
      configMap: {name: claviger-ca}
