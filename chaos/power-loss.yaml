# A whole federation loses power in the midst of writes, and again when it is back: what was not synced by then is gone
# from every disk at once, and no node can get it from another. Whoever acknowledges a write before it is synced, or
# cannot open what a torn end leaves, shows it here.
title: All nodes lose power at the same moment, twice
promises: [R9]
short: yes
topology: ../topology/three.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 50}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 100}
length: 30s
schedule:
  - {at: 3s, losePower: all, for: 2s}
  - {at: 3200ms, doctor: fails, with: [node]}
  - {at: 16s, losePower: all, for: 1s}
expect:
  writesBack: 10s
  firstCrypto: 10s
