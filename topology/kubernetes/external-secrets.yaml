# External Secrets copies a secret of Claviger into a Secret of Kubernetes; see docs/guides/secrets-in-pods.md.
apiVersion: v1
kind: ServiceAccount
metadata: {name: shop, namespace: shop}
---
apiVersion: external-secrets.io/v1
kind: SecretStore
metadata: {name: claviger, namespace: shop}
spec:
  provider:
    vault:
      # This is the Service of a gateway from the Helm chart.
      server: https://claviger-proxy-eu.claviger.svc
      # The ConfigMap has the authority of the gateway's certificate.
      caProvider: {type: ConfigMap, name: claviger-gateway-ca, key: ca.pem}
      # Vault's namespace is a placement and a tenant of Claviger.
      namespace: eu/acme
      path: secret
      version: v2
      auth:
        kubernetes:
          mountPath: kubernetes
          role: shop
          serviceAccountRef: {name: shop, audiences: [claviger]}
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: shop-db, namespace: shop}
spec:
  refreshInterval: 1m
  secretStoreRef: {kind: SecretStore, name: claviger}
  target: {name: shop-db}
  data:
    - secretKey: password
      remoteRef: {key: shop/db, property: password}
