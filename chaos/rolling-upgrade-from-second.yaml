# As rolling-upgrade, from the last release below feature level 5: completing the upgrade raises the level.
title: A rolling upgrade from 0.2, and back
promises: [R7]
release: "0.2"
topology: ../topology/three.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 20}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 100}
  - kubernetes: {placement: eu, rate: 30}
length: 18s
schedule:
  - {at: 2s, install: built}
  - {at: 6s, install: released}
  - {at: 10s, install: built}
  - {at: 14s, complete: upgrade}
expect:
  kubernetesErrors: 0
  cryptoErrors: 0
  writeErrors: 0
  writesBack: 3s
