# The owner of the keys in docs/guides/partners.md. It runs beside bank.yaml on one machine.
cluster:
  name: shop
trustDomain: shop.example
operators:
  - spiffe://shop.example/operator/admin

clouds: [aws, gcp, azure]
regions:
  eu-west: {cloud: aws, jurisdictions: [EU]}
  eu-central: {cloud: gcp, jurisdictions: [EU]}
  eu-north: {cloud: azure, jurisdictions: [EU]}

nodes:
  - {name: eu-west, number: 1, region: eu-west, host: 127.0.0.1, peerPort: 7411, apiPort: 7511, metricsPort: 7611}
  - {name: eu-central, number: 2, region: eu-central, host: 127.0.0.1, peerPort: 7412, apiPort: 7512, metricsPort: 7612}
  - {name: eu-north, number: 3, region: eu-north, host: 127.0.0.1, peerPort: 7413, apiPort: 7513, metricsPort: 7613}

directory:
  voters: [eu-west, eu-central, eu-north]

placements:
  eu: {jurisdictions: [EU], replicas: 3, leaderPreference: [eu-west, eu-central], survive: region, maxStaleness: 60s}
