# Two nodes become holders, and two give the placement up again. Callers notice neither, and who left keeps nothing.
title: A placement grows from three replicas to five, and shrinks again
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
  - {at: 2s, resize: eu, to: 5}
  - {at: 7s, resize: eu, to: 3}
expect:
  kubernetesErrors: 0
  cryptoErrors: 0
  writeErrors: 0
  writesBack: 3s
