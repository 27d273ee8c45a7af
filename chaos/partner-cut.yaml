# A recovery site is needed exactly when it cannot reach the owner. Its copies must open every ciphertext, also after
# all its nodes have restarted, and must stop when the lease ends. The owner's rotations wait for the partner meanwhile.
# The length is that of one rotation, the shortest lease, the doctor, and the time that the partner has to reconnect.
title: The link to a partner is cut for longer than its lease
promises: [R26]
topology: ../topology/three.yaml
partner: {topology: topologies/partner.yaml, subscribesTo: eu, lease: 1m, owner: rotation}
distances: {within: 250us, between: 500us}
load:
  - lifecycle: {placement: eu, rate: 10, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 50}
length: 90s
schedule:
  - {at: 9s, cut: all, from: partner, for: 66s}
  - {at: 20s, kill: partner, for: 3s}
  - {at: 70s, doctor: fails, with: [partner], of: partner}
expect:
  partnerServes: 90%
  cryptoErrors: 0
  writeErrors: 0
