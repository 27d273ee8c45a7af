# Three voters in each of two regions, and the witness abroad.
# The staleness is the least that two regions allow, so that scenarios need not wait long for it.
cluster:
  name: six-replicas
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
  - {name: zurich-2, number: 2, region: zurich, host: 127.0.0.1, peerPort: 7402, apiPort: 7502, metricsPort: 7602}
  - {name: zurich-3, number: 3, region: zurich, host: 127.0.0.1, peerPort: 7403, apiPort: 7503, metricsPort: 7603}
  - {name: geneva-1, number: 4, region: geneva, host: 127.0.0.1, peerPort: 7404, apiPort: 7504, metricsPort: 7604}
  - {name: geneva-2, number: 5, region: geneva, host: 127.0.0.1, peerPort: 7405, apiPort: 7505, metricsPort: 7605}
  - {name: geneva-3, number: 6, region: geneva, host: 127.0.0.1, peerPort: 7406, apiPort: 7506, metricsPort: 7606}
  - {name: paris-1, number: 7, region: paris, host: 127.0.0.1, peerPort: 7407, apiPort: 7507, metricsPort: 7607}

directory:
  voters: [zurich-1, geneva-1, paris-1]

placements:
  ch:
    jurisdictions: [CH]
    replicas: 6
    regions: [zurich, geneva]
    newKeysWhileAlone: true
    leaderPreference: [zurich]
    maxStaleness: 15s
