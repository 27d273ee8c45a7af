# A write stands on two of three disks when it is acknowledged, and one of them is slow. Both machines lose power, and
# only the slow one comes back soon: with the third, which was cut off and knows nothing of these writes, it must know
# all of them. A follower that acknowledges before its own sync has lost the last ones: power fails in the midst of its
# first slow sync. A later one may be that of the durable mark, in which no write stands.
title: Power fails at the leader and at the only follower that had its writes
promises: [R9]
topology: ../topology/three.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 50, regions: [eu-west]}
  - lifecycle: {placement: eu, rate: 10, clients: 2, keys: 4, regions: [eu-west, eu-central]}
  - crypto: {placement: eu, rate: 50}
length: 30s
schedule:
  - {at: 1s, handOver: eu, to: eu-west}
  - {at: 4s, cut: eu-north, from: eu-west, for: 14s}
  - {at: 11s, slowDisk: eu-central, by: 2s, for: 2s}
  - {at: 12s, losePower: [eu-west, eu-central]}
  - {at: 12200ms, doctor: fails, with: [node]}
  - {at: 14s, start: eu-central}
  - {at: 23s, start: eu-west}
expect:
  writesBack: 10s
  writers: 1
