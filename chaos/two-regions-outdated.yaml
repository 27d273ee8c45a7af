# The region that returns has a majority of its own and reaches the witness, but lacks what the other one wrote alone.
# It must serve nothing, and make no key. When the other region is back, all of that must be there.
title: A region works alone and is lost, and the other one returns
promises: [R3]
topology: topologies/six-replicas.yaml
distances: {within: 250us, between: 3ms}
load:
  - writes: {placement: ch, rate: 10}
  - lifecycle: {placement: ch, rate: 10, clients: 2, keys: 4}
  - crypto: {placement: ch, rate: 100}
  - probe: {placement: ch, rate: 30}
length: 34s
schedule:
  - {at: 2s, kill: region geneva}
  - {at: 3s, waitFor: ch, state: alone in zurich}
  - {at: 7s, kill: region zurich}
  - {at: 8s, start: region geneva}
  - {at: 9s, waitFor: ch, state: stale in geneva}
  - {at: 17s, doctor: fails, with: [node, quorum, serving]}
  - {at: 22s, start: region zurich}
  - {at: 23s, waitFor: ch, state: both}
expect:
  writesBack: 25s
  writers: 1
