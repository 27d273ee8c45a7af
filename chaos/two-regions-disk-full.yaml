# A node with a full disk answers heartbeats and takes no entries, so no silence tells the other region to go alone.
# The follower's disk fills first, and then the leader's. Each region must return by itself when it has space again.
title: The disk of each of two regions is full in turn
promises: [R10]
topology: topologies/two-replicas.yaml
distances: {within: 250us, between: 3ms}
load:
  - writes: {placement: ch, rate: 30}
  - lifecycle: {placement: ch, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: ch, rate: 150}
length: 40s
schedule:
  - {at: 2s, fillDisk: region geneva, area: store, left: 1MiB, for: 8s}
  - {at: 3s, waitFor: ch, state: alone in zurich}
  - {at: 11s, waitFor: ch, state: both}
  - {at: 20s, fillDisk: region zurich, area: store, left: 1MiB, for: 9s}
  - {at: 21s, waitFor: ch, state: alone in geneva}
  - {at: 30s, waitFor: ch, state: both}
expect:
  writesBack: 10s
  cryptoErrors: 0
  cryptoGap: 1s
  writers: 1
