# With two of three holders dead nobody can be told of a revocation, so the third may serve only as long as the
# placement allows (5 s here). When the others return, writes go on by themselves and nothing that was acknowledged
# is gone.
title: Two of three holders die; the third serves for as long as it may
promises: [R4]
topology: ../topology/stale.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 30}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 150}
  - probe: {placement: eu, rate: 30}
length: 28s
schedule:
  - {at: 5s, kill: 2 followers of eu, for: 10s}
  - {at: 11s, doctor: fails, with: [node, quorum, serving]}
expect:
  minorityServes: 6s
  writesBack: 18s
