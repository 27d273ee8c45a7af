# Each destruction replaces the key of the tenant whose other keys are in use. Those must go on working, and every
# receipt must be complete once the holders are back.
title: Keys are destroyed while leaders die
promises: [R22]
short: yes
topology: ../topology/three.yaml
distances: {within: 250us, between: 500us}
load:
  - destruction: {placement: eu}
  - writes: {placement: eu, rate: 10}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 100}
  - kubernetes: {placement: eu, rate: 20}
length: 22s
schedule:
  - {at: 3s, kill: leader of eu, for: 2s}
  - {at: 9s, kill: leader of eu, for: 2s}
  - {at: 15s, kill: leader of eu, for: 2s}
expect:
  turnovers: 5
  cryptoErrors: 0
  kubernetesErrors: 0
  writeErrors: 0
  writesBack: 3s
