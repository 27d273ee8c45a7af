# A whole federation on one machine: six regions, three clouds, two jurisdictions. `claviger local up` starts it.
cluster:
  name: local
trustDomain: claviger.local
operators:
  - spiffe://claviger.local/operator/admin

clouds: [aws, gcp, azure]
regions:
  eu-west: {cloud: aws, jurisdictions: [EU]}
  eu-central: {cloud: gcp, jurisdictions: [EU]}
  eu-north: {cloud: azure, jurisdictions: [EU]}
  us-east: {cloud: aws, jurisdictions: [US]}
  us-central: {cloud: gcp, jurisdictions: [US]}
  us-west: {cloud: azure, jurisdictions: [US]}

nodes:
  - {name: eu-west, number: 1, region: eu-west, host: 127.0.0.1, peerPort: 7101, apiPort: 7201, metricsPort: 7301, httpPort: 7701}
  - {name: eu-central, number: 2, region: eu-central, host: 127.0.0.1, peerPort: 7102, apiPort: 7202, metricsPort: 7302, httpPort: 7702}
  - {name: eu-north, number: 3, region: eu-north, host: 127.0.0.1, peerPort: 7103, apiPort: 7203, metricsPort: 7303, httpPort: 7703}
  - {name: us-east, number: 4, region: us-east, host: 127.0.0.1, peerPort: 7104, apiPort: 7204, metricsPort: 7304, httpPort: 7704}
  - {name: us-central, number: 5, region: us-central, host: 127.0.0.1, peerPort: 7105, apiPort: 7205, metricsPort: 7305, httpPort: 7705}
  - {name: us-west, number: 6, region: us-west, host: 127.0.0.1, peerPort: 7106, apiPort: 7206, metricsPort: 7306, httpPort: 7706}

directory:
  voters: [eu-west, eu-central, eu-north, us-east, us-central]

placements:
  eu: {jurisdictions: [EU], replicas: 3, leaderPreference: [eu-west, eu-central], survive: region, maxStaleness: 60s}
  us: {jurisdictions: [US], replicas: 3, leaderPreference: [us-east, us-central], survive: region, maxStaleness: 60s}
