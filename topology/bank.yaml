# The partner in docs/guides/partners.md. It runs beside shop.yaml on one machine.
cluster:
  name: bank
trustDomain: bank.example
operators:
  - spiffe://bank.example/operator/admin

clouds: [aws, gcp, azure]
regions:
  paris: {cloud: aws, jurisdictions: [EU]}
  milan: {cloud: gcp, jurisdictions: [EU]}
  vienna: {cloud: azure, jurisdictions: [EU]}

nodes:
  - {name: paris, number: 1, region: paris, host: 127.0.0.1, peerPort: 7421, apiPort: 7521, metricsPort: 7621}
  - {name: milan, number: 2, region: milan, host: 127.0.0.1, peerPort: 7422, apiPort: 7522, metricsPort: 7622}
  - {name: vienna, number: 3, region: vienna, host: 127.0.0.1, peerPort: 7423, apiPort: 7523, metricsPort: 7623}

directory:
  voters: [paris, milan, vienna]

placements:
  dr: {jurisdictions: [EU], replicas: 3, leaderPreference: [paris, milan], survive: region, maxStaleness: 60s}
