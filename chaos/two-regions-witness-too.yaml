# The region that is left cannot tell this from a cut behind which the other one goes on. So it must make no key, and
# must stop serving when the staleness is over. The witness is listed first, so that it grants nothing in between.
title: One of two regions and the witness are lost at once
promises: [R4]
topology: topologies/six-replicas.yaml
distances: {within: 250us, between: 3ms}
load:
  - writes: {placement: ch, rate: 10}
  - lifecycle: {placement: ch, rate: 10, clients: 2, keys: 4}
  - crypto: {placement: ch, rate: 100}
  - probe: {placement: ch, rate: 30}
length: 34s
schedule:
  - {at: 2s, kill: [paris-1, region geneva], for: 21s}
  - {at: 17s, waitFor: ch, state: stale in zurich}
  - {at: 18s, doctor: fails, with: [node, quorum, serving]}
  - {at: 24s, waitFor: ch, state: both}
expect:
  writesBack: 31s
  minorityServes: 16s
  writers: 1
