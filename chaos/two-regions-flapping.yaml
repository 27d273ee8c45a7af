# Every return to both regions makes the next cut stop writes again. So a region that is alone must stay so while the
# line stands for only five seconds at a time, and must return when it stands for good.
title: The line between two regions comes and goes
promises: [R5]
topology: topologies/two-replicas.yaml
distances: {within: 250us, between: 3ms}
load:
  - writes: {placement: ch, rate: 30}
  - lifecycle: {placement: ch, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: ch, rate: 150}
  - probe: {placement: ch, rate: 30}
length: 44s
schedule:
  - {at: 2s, flap: region zurich, from: region geneva, every: 5s, for: 30s}
  - {at: 3s, waitFor: ch, state: alone}
  - {at: 33s, waitFor: ch, state: both}
expect:
  writesBack: 10s
  secondsWithWrites: 80%
  termsPerMinute: 5
  cryptoErrors: 0
  writers: 1
