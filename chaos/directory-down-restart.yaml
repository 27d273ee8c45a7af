# The directory is dead, and a node of the placement has to restart, and then the leader dies. What a node needs to
# serve its keys is on its own disk.
title: Nodes restart while the directory's group is dead
promises: [R8, R18]
topology: ../topology/apart.yaml
distances: {within: 500us, between: 20ms}
load:
  - writes: {placement: eu, rate: 30}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 200}
length: 32s
schedule:
  - {at: 2s, kill: [us-east, us-central, us-west]}
  - {at: 2500ms, doctor: fails, with: [node, quorum]}
  - {at: 6s, end: follower of eu, for: 3s}
  - {at: 16s, kill: leader of eu, for: 3s}
expect:
  nodeReady: 5s
  writesBack: 3s
  cryptoErrors: 0
  cryptoGap: 1s
