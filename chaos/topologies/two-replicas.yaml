# One voter in each of two regions, and the witness abroad.
# The staleness is the least that two regions allow, so that scenarios need not wait long for it.
cluster:
  name: two-replicas
trustDomain: claviger.local
operators:
  - spiffe://claviger.local/operator/admin

clouds: [aws, gcp, azure]
regions:
  zurich: {cloud: aws, jurisdictions: [CH]}
  geneva: {cloud: azure, jurisdictions: [CH]}
  paris: {cloud: gcp, jurisdictions: [EU]}

nodes:
  - {name: zurich-1, number: 1, region: zurich, host: 127.0.0.1, peerPort: 7401, apiPort: 7501, metricsPort: 7601}
  - {name: geneva-1, number: 2, region: geneva, host: 127.0.0.1, peerPort: 7402, apiPort: 7502, metricsPort: 7602}
  - {name: paris-1, number: 3, region: paris, host: 127.0.0.1, peerPort: 7403, apiPort: 7503, metricsPort: 7603}

directory:
  voters: [zurich-1, geneva-1, paris-1]

placements:
  ch:
    jurisdictions: [CH]
    replicas: 2
    regions: [zurich, geneva]
    newKeysWhileAlone: true
    leaderPreference: [zurich]
    maxStaleness: 15s
