# Nodes, plugins and operators come to trust a new authority, get certificates of it, and stop trusting the former one.
# No process is restarted.
title: The certificate authority is rolled over
promises: [R15]
short: yes
topology: ../topology/three.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 20}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 100}
  - kubernetes: {placement: eu, rate: 30}
length: 20s
schedule:
  - {at: 2s, rollOver: authority}
expect:
  kubernetesErrors: 0
  cryptoErrors: 0
  writeErrors: 0
  writesBack: 3s
