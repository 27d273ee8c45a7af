# A country with two regions. Its keys stay there, and outlive the loss of either one. The node in Paris votes in the
# directory, which decides who goes on, and gets no keys. The guide is docs/guides/two-regions.md.
cluster:
  name: swiss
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

# While one region is alone:
#   newKeysWhileAlone: true    A new key or secret exists only there. If that region is lost too, it is gone.
#   newKeysWhileAlone: false   Creating, importing and rotating keys fail, and so does writing secrets.
# Prefer six replicas. With two, every restart leaves one region alone, and a new key is then on a single disk.
placements:
  ch: {jurisdictions: [CH], regions: [zurich, geneva], replicas: 6, newKeysWhileAlone: true}
