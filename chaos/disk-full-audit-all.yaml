# No holder can write its records any more: then nothing may be answered at all, and everything again as soon as
# there is space. An audit log with a gap would be worse than an outage.
title: The audit disks of all holders have no space left
promises: [R10]
topology: ../topology/three.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 30}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 150}
length: 26s
schedule:
  - {at: 6s, fillDisk: holders of eu, area: audit, left: 1MiB, for: 8s}
  - {at: 9s, doctor: fails, with: [audit, serving]}
expect:
  refusalAfterFull: 1s
  cryptoGap: 13s
  writesBack: 13s
