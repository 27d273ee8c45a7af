# A machine that nobody knew joins by a token, and takes the leader's replica and its vote in the directory. The old
# node wipes its replica and ends by itself.
title: A node is replaced by a new one
promises: [R7]
short: yes
topology: ../topology/three.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 20}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 100}
  - kubernetes: {placement: eu, rate: 30}
length: 12s
schedule:
  - {at: 2s, replace: eu-west, with: eu-west-2}
expect:
  kubernetesErrors: 0
  cryptoErrors: 0
  writeErrors: 0
  writesBack: 3s
