# Neither one voter of six nor the witness is needed while both regions work. Going alone would begin a new term, so
# the term must stay.
title: One voter of six is lost, and then the witness
promises: [R2, R18]
topology: topologies/six-replicas.yaml
distances: {within: 250us, between: 3ms}
load:
  - writes: {placement: ch, rate: 10}
  - lifecycle: {placement: ch, rate: 10, clients: 2, keys: 4}
  - crypto: {placement: ch, rate: 100}
length: 20s
schedule:
  - {at: 2s, kill: geneva-2, for: 6s}
  - {at: 10s, kill: paris-1}
  - {at: 17s, waitFor: ch, state: both}
expect:
  writesBack: 1s
  writeErrors: 0
  cryptoErrors: 0
  cryptoGap: 1s
  termsPerMinute: 0
