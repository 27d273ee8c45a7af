# A data centre's power returns: every node of every region starts at once, and nobody is there to ask. The
# federation must come up from its own disks alone, in any order, and open what it closed before.
title: The whole federation ends and starts again
promises: [R8]
short: yes
topology: ../topology/local.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 20}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 100}
  - crypto: {placement: us, rate: 50}
length: 28s
schedule:
  - {at: 5s, end: all}
  - {at: 5200ms, doctor: fails, with: [node]}
  - {at: 13s, start: all}
expect:
  firstCrypto: 10s
  nodeReady: 30s
  writesBack: 20s
