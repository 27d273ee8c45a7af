# A region that is alone needs the witness only for an election. So it still writes when the witness is lost too, and
# serves nothing after its own restart. The witness's return must be enough to let it go on.
title: One of two regions is lost, and then the witness
promises: [R3, R18]
topology: topologies/two-replicas.yaml
distances: {within: 250us, between: 3ms}
load:
  - writes: {placement: ch, rate: 30}
  - lifecycle: {placement: ch, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: ch, rate: 150}
  - probe: {placement: ch, rate: 30}
length: 43s
schedule:
  - {at: 2s, kill: region geneva}
  - {at: 3s, waitFor: ch, state: alone in zurich}
  - {at: 6s, kill: paris-1}
  - {at: 11s, waitFor: ch, state: alone in zurich}
  - {at: 12s, kill: zurich-1, for: 1s}
  - {at: 14s, waitFor: ch, state: stale in zurich}
  - {at: 20s, doctor: fails, with: [node, quorum, serving]}
  - {at: 25s, start: paris-1}
  - {at: 26s, waitFor: ch, state: alone in zurich}
  - {at: 32s, start: region geneva}
  - {at: 33s, waitFor: ch, state: both}
expect:
  writesBack: 23s
  writers: 1
