# One placement that survives the loss of a cloud. Both regions that should lead first are in aws, so with
# `survive: region` that cloud would hold two of the three replicas. The directory has the default voters.
cluster:
  name: clouds
trustDomain: claviger.local
operators:
  - spiffe://claviger.local/operator/admin

clouds: [aws, gcp, azure]
regions:
  eu-west: {cloud: aws, jurisdictions: [EU]}
  eu-south: {cloud: aws, jurisdictions: [EU]}
  eu-central: {cloud: gcp, jurisdictions: [EU]}
  eu-north: {cloud: azure, jurisdictions: [EU]}

nodes:
  - {name: eu-west, number: 1, region: eu-west, host: 127.0.0.1, peerPort: 7401, apiPort: 7501, metricsPort: 7601}
  - {name: eu-south, number: 2, region: eu-south, host: 127.0.0.1, peerPort: 7402, apiPort: 7502, metricsPort: 7602}
  - {name: eu-central, number: 3, region: eu-central, host: 127.0.0.1, peerPort: 7403, apiPort: 7503, metricsPort: 7603}
  - {name: eu-north, number: 4, region: eu-north, host: 127.0.0.1, peerPort: 7404, apiPort: 7504, metricsPort: 7604}

placements:
  eu: {jurisdictions: [EU], replicas: 3, leaderPreference: [eu-west, eu-south, eu-central], survive: cloud}
