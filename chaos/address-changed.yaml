# One node opens other ports while it runs; then all move to new hosts in turn. In the end no address
# answers that peers, clients and plugins were started with.
title: Every node gets another address
promises: [R7]
short: yes
topology: ../topology/three.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 20}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 100}
  - kubernetes: {placement: eu, rate: 30}
length: 16s
schedule:
  - {at: 2s, readdress: eu-north, new: ports}
  - {at: 5s, readdress: eu-west, new: host}
  - {at: 8s, readdress: eu-central, new: host}
  - {at: 11s, readdress: eu-north, new: host}
expect:
  kubernetesErrors: 0
  cryptoErrors: 0
  writeErrors: 0
  writesBack: 3s
