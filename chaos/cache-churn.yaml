# Caches are no members, so they may come and be killed at any time. eu-north is split off before the destruction, and
# goes on giving data keys to the sidecars of its region until it is stale. That is the latest that a cache can get one.
title: Caches go from 2 to 50 and back while their key is destroyed
promises: [R28]
topology: ../topology/stale.yaml
caches: {placement: eu, sidecars: 50, maxAge: 3s, destroyAt: 15s}
distances: {within: 250us, between: 500us}
load:
  - lifecycle: {placement: eu, rate: 10, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 30}
length: 40s
schedule:
  - {at: 14s, split: [eu-north, [eu-west, eu-central]], for: 11s}
expect:
  cryptoErrors: 0
