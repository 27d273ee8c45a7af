# A recovery site under other operators. It shares no name and no node number with three.yaml.
cluster:
  name: partner
trustDomain: partner.local
operators:
  - spiffe://partner.local/operator/admin

clouds: [ovh, hetzner, scaleway]
regions:
  dr-west: {cloud: ovh, jurisdictions: [EU]}
  dr-south: {cloud: hetzner, jurisdictions: [EU]}
  dr-north: {cloud: scaleway, jurisdictions: [EU]}

nodes:
  - {name: dr-west, number: 11, region: dr-west, host: 127.0.0.1, peerPort: 7411, apiPort: 7511, metricsPort: 7611}
  - {name: dr-south, number: 12, region: dr-south, host: 127.0.0.1, peerPort: 7412, apiPort: 7512, metricsPort: 7612}
  - {name: dr-north, number: 13, region: dr-north, host: 127.0.0.1, peerPort: 7413, apiPort: 7513, metricsPort: 7613}

directory:
  voters: [dr-west, dr-south, dr-north]

placements:
  dr: {jurisdictions: [EU], replicas: 3, leaderPreference: [dr-west, dr-south], survive: region, maxStaleness: 60s}
