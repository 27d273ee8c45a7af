# All disks of a placement are full at once, as they are when they were made the same size on the same day. New keys
# are refused at once and in plain words; what needs no write goes on; and when space is free again, so do writes,
# without anybody restarting anything.
title: The stores of all holders have no space left
promises: [R10]
short: yes
topology: ../topology/three.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 30}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 150}
length: 26s
schedule:
  - {at: 6s, fillDisk: holders of eu, area: store, left: 1MiB, for: 8s}
  - {at: 9s, doctor: fails, with: [disk]}
expect:
  refusalAfterFull: 1s
  cryptoErrors: 0
  cryptoGap: 1s
  writesBack: 13s
