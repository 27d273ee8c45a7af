# The group that all regions share knows who is in the federation, and holds no key. Here it lives in other regions
# than the placement, and all of it is dead for the whole run: nothing that serves keys may need it.
title: The directory's group is dead for the whole run
promises: [R18]
short: yes
topology: ../topology/apart.yaml
distances: {within: 500us, between: 20ms}
load:
  - writes: {placement: eu, rate: 30}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 200}
  - kubernetes: {placement: eu, rate: 20}
length: 25s
schedule:
  - {at: 2s, kill: [us-east, us-central, us-west]}
  - {at: 2500ms, doctor: fails, with: [node, quorum]}
expect:
  writesBack: 1s
  writeErrors: 0
  cryptoErrors: 0
  cryptoGap: 1s
  kubernetesErrors: 0
