# The record of a use is only on the node that served it until the exporter has delivered it. One region dies, and
# later another falls silent. Neither may take along more than a second, or delay the records of the other regions.
title: Regions are lost while the audit log is exported
promises: [R25]
topology: ../topology/three.yaml
distances: {within: 500us, between: 20ms}
export: [eu]
load:
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 150}
length: 22s
schedule:
  - {at: 4s, lose: region eu-west, for: 4s}
  - {at: 14s, pause: region eu-central, for: 4s}
expect:
  auditLoss: 1s
  auditLag: 1s
  # Without calls there would be no records to lose.
  secondsWithCrypto: 90%
