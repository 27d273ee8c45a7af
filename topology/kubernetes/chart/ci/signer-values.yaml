# A release of the signer alone.
signerServer:
  enabled: true
  authoritySecret: authority
  callers: |
    clusters:
      aws:
        serviceAccounts:
          issuer: https://kubernetes.default.svc
          audience: claviger-signer
          keys: aws.jwks
          names:
            keys/claviger-eu-1: [region/eu-west/node/eu-1]
  files: {aws.jwks: '{"keys": []}'}
  endpoints: [eu-1.keys.example:7201]
  service: {type: NodePort, nodePort: 30401}
