# Two holders are taken for lost, and the directory and the placement are recovered at the third. Keys are made and
# disabled there. Then the two start with their old disks, and together they are a majority of the abandoned history.
# They must answer no call, not even of clients that know no other node and have not heard of the recovery.
title: Two fenced holders return with their old disks under load
promises: [R23]
topology: ../topology/stale.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 15}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 45}
  - pinned: {placement: eu, rate: 36}
length: 55s
schedule:
  - {at: 3s, kill: eu-north}
  - {at: 6s, kill: eu-west}
  - {at: 6500ms, doctor: fails, with: [node, quorum]}
  - {at: 13s, recover: eu}
  - {at: 18s, revive: eu, stay: 12s}
expect:
  writesBack: 30s
  writers: 1
