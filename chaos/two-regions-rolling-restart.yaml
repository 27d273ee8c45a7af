# With one voter in each region, every restart is a short time alone. A drain must wait until the node that has just
# returned is on record, and that node must not be ready earlier. Otherwise it cannot go on when the next one stops.
# The roll keeps each node down until the other region has gone on.
title: Both voters of two regions are restarted in turn under load
promises: [R7]
topology: topologies/two-replicas.yaml
distances: {within: 250us, between: 3ms}
load:
  - writes: {placement: ch, rate: 30}
  - lifecycle: {placement: ch, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: ch, rate: 150}
  - kubernetes: {placement: ch, rate: 20}
length: 50s
schedule:
  - {at: 2s, end: geneva-1}
  - {at: 3s, waitFor: ch, state: alone in zurich}
  - {at: 6s, start: geneva-1}
  - {at: 6s, drain: zurich-1}
  - {at: 7s, waitFor: ch, state: alone in geneva}
  - {at: 19s, start: zurich-1}
  - {at: 20s, waitFor: ch, state: both}
  - {at: 29s, roll: [geneva-1, zurich-1]}
expect:
  writesBack: 3s
  writeErrors: 0
  cryptoErrors: 0
  kubernetesErrors: 0
  writers: 1
