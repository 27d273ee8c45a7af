# Three voters and four non-voters. The clients in eu-south have only non-voters nearby.
cluster:
  name: non-voters
trustDomain: claviger.local
operators:
  - spiffe://claviger.local/operator/admin

clouds: [aws, gcp, azure]
regions:
  eu-west: {cloud: aws, jurisdictions: [EU]}
  eu-central: {cloud: gcp, jurisdictions: [EU]}
  eu-north: {cloud: azure, jurisdictions: [EU]}
  eu-south: {cloud: aws, jurisdictions: [EU]}

nodes:
  - {name: eu-west, number: 1, region: eu-west, host: 127.0.0.1, peerPort: 7401, apiPort: 7501, metricsPort: 7601}
  - {name: eu-central, number: 2, region: eu-central, host: 127.0.0.1, peerPort: 7402, apiPort: 7502, metricsPort: 7602}
  - {name: eu-north, number: 3, region: eu-north, host: 127.0.0.1, peerPort: 7403, apiPort: 7503, metricsPort: 7603}
  - {name: eu-4, number: 4, region: eu-west, host: 127.0.0.1, peerPort: 7404, apiPort: 7504, metricsPort: 7604}
  - {name: eu-5, number: 5, region: eu-central, host: 127.0.0.1, peerPort: 7405, apiPort: 7505, metricsPort: 7605}
  - {name: eu-6, number: 6, region: eu-south, host: 127.0.0.1, peerPort: 7406, apiPort: 7506, metricsPort: 7606}
  - {name: eu-7, number: 7, region: eu-south, host: 127.0.0.1, peerPort: 7407, apiPort: 7507, metricsPort: 7607}

directory:
  voters: [eu-west, eu-central, eu-north]

placements:
  eu: {jurisdictions: [EU], replicas: 3, leaderPreference: [eu-west, eu-central], nonVoters: [eu-4, eu-5, eu-6, eu-7]}
