# Three replicas on five nodes: the placement has room to grow and to move.
cluster:
  name: spare
trustDomain: claviger.local
operators:
  - spiffe://claviger.local/operator/admin

clouds: [aws, gcp, azure]
regions:
  eu-west: {cloud: aws, jurisdictions: [EU]}
  eu-central: {cloud: gcp, jurisdictions: [EU]}
  eu-north: {cloud: azure, jurisdictions: [EU]}
  eu-south: {cloud: aws, jurisdictions: [EU]}
  eu-east: {cloud: gcp, jurisdictions: [EU]}

nodes:
  - {name: eu-west, number: 1, region: eu-west, host: 127.0.0.1, peerPort: 7401, apiPort: 7501, metricsPort: 7601}
  - {name: eu-central, number: 2, region: eu-central, host: 127.0.0.1, peerPort: 7402, apiPort: 7502, metricsPort: 7602}
  - {name: eu-north, number: 3, region: eu-north, host: 127.0.0.1, peerPort: 7403, apiPort: 7503, metricsPort: 7603}
  - {name: eu-south, number: 4, region: eu-south, host: 127.0.0.1, peerPort: 7404, apiPort: 7504, metricsPort: 7604}
  - {name: eu-east, number: 5, region: eu-east, host: 127.0.0.1, peerPort: 7405, apiPort: 7505, metricsPort: 7605}

directory:
  voters: [eu-west, eu-central, eu-north, eu-south, eu-east]

placements:
  eu: {jurisdictions: [EU], replicas: 3, leaderPreference: [eu-west, eu-central], survive: region, maxStaleness: 60s}
