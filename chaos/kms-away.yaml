# A node needs its key service only to start. One that starts while AWS KMS is silent takes OpenBao's transit, and one
# that has neither waits until one is back, while the other holders serve.
title: The key services are silent, and nodes restart meanwhile
promises: [R17]
topology: ../topology/three.yaml
distances: {within: 250us, between: 500us}
load:
  - turnover: {placement: eu}
  - writes: {placement: eu, rate: 10}
  - lifecycle: {placement: eu, rate: 10, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 100}
  - kubernetes: {placement: eu, rate: 20}
length: 36s
schedule:
  - {at: 1s, loseKeyService: all, which: aws, for: 33s}
  - {at: 3s, kill: eu-west, for: 2s}
  - {at: 12s, loseKeyService: eu-north, which: transit, for: 15s}
  - {at: 13s, kill: eu-north, for: 2s}
expect:
  turnovers: 3
  cryptoErrors: 0
  kubernetesErrors: 0
  writeErrors: 0
  writesBack: 3s
