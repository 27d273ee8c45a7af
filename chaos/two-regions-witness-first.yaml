# Without the witness there is no failover, so the region that is left must make no key. The outage is shorter than the
# staleness, so it must answer every crypto call. Writes then need the other region, and still no witness.
title: The witness is lost, and then one of two regions
promises: [R4, R18]
topology: topologies/two-replicas.yaml
distances: {within: 250us, between: 3ms}
load:
  - writes: {placement: ch, rate: 30}
  - lifecycle: {placement: ch, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: ch, rate: 150, regions: [zurich]}
  - probe: {placement: ch, rate: 30}
length: 20s
schedule:
  - {at: 2s, kill: paris-1}
  - {at: 5s, pause: region geneva, for: 7s}
  - {at: 13s, waitFor: ch, state: both}
expect:
  writesBack: 12s
  cryptoErrors: 0
  cryptoGap: 1s
  writers: 1
