# The federation of the recorded calls. Node a leads, and node d holds no placement.
cluster: {name: recorded}
trustDomain: claviger.local
operators: [spiffe://claviger.local/operator/admin]
regions:
  a: {cloud: aws, jurisdictions: [EU]}
  b: {cloud: gcp, jurisdictions: [EU]}
  c: {cloud: azure, jurisdictions: [EU]}
  d: {cloud: aws, jurisdictions: [US]}
nodes:
  - {name: a, number: 1, region: a, host: 127.0.0.1, peerPort: 7401, apiPort: 7501, metricsPort: 7601}
  - {name: b, number: 2, region: b, host: 127.0.0.1, peerPort: 7402, apiPort: 7502, metricsPort: 7602}
  - {name: c, number: 3, region: c, host: 127.0.0.1, peerPort: 7403, apiPort: 7503, metricsPort: 7603}
  - {name: d, number: 4, region: d, host: 127.0.0.1, peerPort: 7404, apiPort: 7504, metricsPort: 7604}
directory: {voters: [a, b, c]}
placements:
  eu: {jurisdictions: [EU], leaderPreference: [a]}
  # Destructions start turnovers at times of their own. In this placement they disturb no other call.
  ends: {jurisdictions: [EU], leaderPreference: [a]}
  # This placement has an approver.
  safe: {jurisdictions: [EU], leaderPreference: [a], maxStaleness: 60s}
