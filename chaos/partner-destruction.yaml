# The owner's receipt depends on a second Raft group and its turnover. Both receipts must become complete although the
# leaders of both sides die, and then no epoch key on any disk may lead to a destroyed version.
title: Published keys are destroyed while the leaders of both sides die
promises: [R27]
topology: ../topology/three.yaml
partner: {topology: topologies/partner.yaml, subscribesTo: eu, lease: 1m, owner: destruction}
distances: {within: 250us, between: 500us}
load:
  - lifecycle: {placement: eu, rate: 10, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 50}
length: 32s
schedule:
  - {at: 6s, kill: leader of dr, for: 2s}
  - {at: 13s, kill: leader of eu, for: 2s}
  - {at: 19s, kill: leader of dr, for: 2s}
  - {at: 25s, kill: leader of eu, for: 2s}
expect:
  partnerLag: 10s
  cryptoErrors: 0
  writeErrors: 0
  writesBack: 3s
