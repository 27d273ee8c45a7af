# Both regions run and reach the witness, so each has a reason to go on. Only one may. Which one depends on who leads
# the directory. The other must go stale in time, and its clients must turn to the first.
title: Two regions are cut apart, and both reach the witness
promises: [R4]
topology: topologies/six-replicas.yaml
distances: {within: 250us, between: 3ms}
load:
  - writes: {placement: ch, rate: 10}
  - lifecycle: {placement: ch, rate: 10, clients: 2, keys: 4}
  - crypto: {placement: ch, rate: 100}
  - probe: {placement: ch, rate: 30}
length: 38s
schedule:
  - {at: 2s, cut: region zurich, from: region geneva, for: 22s}
  - {at: 3s, waitFor: ch, state: alone}
  - {at: 18s, waitFor: ch, state: stale}
  - {at: 25s, waitFor: ch, state: both}
expect:
  writesBack: 10s
  minorityServes: 16s
  cryptoErrors: 0
  writers: 1
