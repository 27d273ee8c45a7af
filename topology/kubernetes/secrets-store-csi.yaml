# Vault's provider for the Secrets Store CSI driver mounts a secret of Claviger as a file; see docs/guides/secrets-in-pods.md.
apiVersion: v1
kind: ServiceAccount
metadata: {name: shop, namespace: shop}
---
apiVersion: secrets-store.csi.x-k8s.io/v1
kind: SecretProviderClass
metadata: {name: shop-db, namespace: shop}
spec:
  provider: vault
  parameters:
    # This is the Service of a gateway from the Helm chart.
    vaultAddress: https://claviger-proxy-eu.claviger.svc
    # Mount the authority of the gateway's certificate at this path in the provider's own pods.
    vaultCACertPath: /etc/claviger/authority/ca.pem
    # Vault's namespace is a placement and a tenant of Claviger.
    vaultNamespace: eu/acme
    vaultAuthMountPath: kubernetes
    roleName: shop
    audience: claviger
    objects: |
      - {objectName: db-password, secretPath: secret/data/shop/db, secretKey: password}
---
apiVersion: v1
kind: Pod
metadata: {name: shop, namespace: shop}
spec:
  serviceAccountName: shop
  containers:
    - name: shop
      image: registry.example/shop:1
      volumeMounts:
        - {name: secrets, mountPath: /run/shop, readOnly: true}
  volumes:
    - name: secrets
      csi:
        driver: secrets-store.csi.k8s.io
        readOnly: true
        volumeAttributes: {secretProviderClass: shop-db}
