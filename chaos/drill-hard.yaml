# A hard drill must measure what a real loss does. The leading region falls silent three times by SIGSTOP, and four
# times by `claviger drill region-loss --hard`. Twice the command is killed halfway, and the region must return by
# itself. The RTO of both kinds of drill must be within a factor of two of the write gap in the pauses.
title: A hard drill measures the same RTO as a region that falls silent
promises: [R3, R16]
topology: ../topology/three.yaml
distances: {within: 500us, between: 20ms}
load:
  - writes: {placement: eu, rate: 20}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 60}
length: 92s
schedule:
  - {at: 2s, pause: leader of eu, for: 5s}
  - {at: 11s, pause: leader of eu, for: 5s}
  - {at: 20s, pause: leader of eu, for: 5s}
  - {at: 29s, drill: leader of eu, hold: 5s}
  - {at: 45s, drill: leader of eu, hold: 5s, command: killed}
  - {at: 61s, drill: leader of eu, hold: 5s}
  - {at: 77s, drill: leader of eu, hold: 5s, command: killed}
expect:
  writesBack: 10s
  cryptoErrors: 0
  drillAgreement middle: 50%
