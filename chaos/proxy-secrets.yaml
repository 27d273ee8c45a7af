# A client of the Vault API knows one URL, and gives its writes no id. Secrets of 100 bytes to 1 MB are written and read
# through `claviger proxy` while epoch and tenant keys turn over. The proxy uses eu-west whenever that region serves.
# That region dies and comes back behind the others, then eu-central dies, and then eu-west leads and falls silent. No
# call may fail, each write must make exactly one version, and no read may return an earlier version than a call before.
title: Secrets are written and read through a proxy while regions die and keys turn over
promises: [R3, R16, R22]
topology: ../topology/three.yaml
distances: {within: 500us, between: 20ms}
load:
  - proxy: {placement: eu, api: vault, rate: 50}
  - turnover: {placement: eu, regions: [eu-north]}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
length: 42s
schedule:
  - {at: 2s, lose: region eu-west, for: 4s}
  - {at: 16s, lose: region eu-central, for: 4s}
  - {at: 32s, handOver: eu, to: eu-west}
  - {at: 34s, pause: region eu-west, for: 5s}
expect:
  turnovers: 3
  writesBack: 10s
