# Every disk of a placement is destroyed four seconds after a backup that was made under load, and the directory loses
# its majority with them. Two of three custodians bring the placement back. What the backup says it has must all be
# there; only keys and versions that came after its last entry may be gone.
title: All holders are destroyed, and the placement is restored from a backup
promises: [R23]
topology: ../topology/local.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 20}
  - crypto: {placement: eu, rate: 50}
length: 30s
schedule:
  - {at: 2s, backUp: eu}
  - {at: 6s, backUp: eu}
  - {at: 10s, kill: holders of eu}
  - {at: 10500ms, doctor: fails, with: [node, quorum, serving]}
  - {at: 11s, wipe: same}
  - {at: 12s, restore: eu}
expect:
  writesBack: 60s
