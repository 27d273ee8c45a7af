# The leader's replica moves away from the clients of its region. Then it returns to the node that wiped it.
title: A replica moves to another region, and back
promises: [R7]
short: yes
topology: topologies/spare.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 20}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 100}
  - kubernetes: {placement: eu, rate: 30}
length: 14s
schedule:
  - {at: 2s, move: eu, to: [eu-central, eu-north, eu-south]}
  - {at: 8s, move: eu, to: [eu-west, eu-central, eu-north]}
expect:
  kubernetesErrors: 0
  cryptoErrors: 0
  writeErrors: 0
  writesBack: 3s
