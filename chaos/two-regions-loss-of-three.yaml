# The region that leads is killed, and then the next leader's region falls silent. Each time, three voters must agree
# on one of them. Afterwards an operator at the witness tries every door, and its disk and memory are searched.
title: Each of two regions with three voters is lost in turn
promises: [R3]
topology: topologies/six-replicas.yaml
distances: {within: 250us, between: 3ms}
load:
  - writes: {placement: ch, rate: 10}
  - lifecycle: {placement: ch, rate: 10, clients: 2, keys: 4}
  - crypto: {placement: ch, rate: 100}
length: 46s
schedule:
  - {at: 2s, kill: region zurich, for: 5s}
  - {at: 3s, waitFor: ch, state: alone in geneva}
  - {at: 8s, waitFor: ch, state: both}
  - {at: 18s, lose: region geneva, for: 9s}
  - {at: 19s, waitFor: ch, state: alone in zurich}
  - {at: 28s, waitFor: ch, state: both}
  - {at: 41s, pull: ch, from: region paris}
expect:
  writesBack: 10s
  cryptoErrors: 0
  cryptoGap: 1s
  affectedCryptoGap: 5s
  writers: 1
