# The leading region freezes, so the other one has only its silence to go by. When both are on record again, the other
# region is killed, and the first must have all that was written meanwhile. The witness is then searched for the keys,
# tenants and policies that were written in each mode.
title: Each of two regions with one voter is lost in turn
promises: [R3]
topology: topologies/two-replicas.yaml
distances: {within: 250us, between: 3ms}
load:
  - writes: {placement: ch, rate: 30}
  - lifecycle: {placement: ch, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: ch, rate: 150}
  - kubernetes: {placement: ch, rate: 20}
length: 36s
schedule:
  - {at: 2s, pause: region zurich, for: 9s}
  - {at: 3s, waitFor: ch, state: alone in geneva}
  - {at: 12s, waitFor: ch, state: both}
  - {at: 21s, kill: region geneva, for: 5s}
  - {at: 22s, waitFor: ch, state: alone in zurich}
  - {at: 27s, waitFor: ch, state: both}
expect:
  writesBack: 10s
  cryptoErrors: 0
  cryptoGap: 1s
  kubernetesErrors: 0
  writers: 1
