# A follower and then the leader die, and their disks with them. The survivor was in every quorum after the first death,
# so its log has every acknowledged write, though it was not told that the last ones are committed. Recovery must keep
# them all, and the emptied nodes must vote again.
title: Two of three holders are lost for good, and the placement goes on from the third
promises: [R23]
topology: ../topology/three.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 20}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 100}
length: 25s
schedule:
  - {at: 3s, kill: eu-north}
  - {at: 6s, kill: eu-west}
  - {at: 6500ms, doctor: fails, with: [node, quorum]}
  - {at: 7s, wipe: [eu-north, eu-west]}
  - {at: 8s, recover: eu}
expect:
  writesBack: 30s
