# The same without a goodbye: all nodes are killed in the middle of writes. Each finds on its disk whatever it had
# acknowledged, and nothing that a client was told is gone.
title: All nodes are killed at once and start again
promises: [R8]
topology: ../topology/three.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 30}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 200}
length: 25s
schedule:
  - {at: 6s, kill: all, for: 2s}
  - {at: 6200ms, doctor: fails, with: [node]}
expect:
  firstCrypto: 10s
  nodeReady: 30s
  writesBack: 15s
