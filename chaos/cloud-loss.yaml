# A provider fails as a whole: both of its regions are gone at once, and the leader with them. The other two clouds
# elect a leader, and no call fails. Epoch keys turn over meanwhile, each with a holder in both remaining clouds.
title: The cloud that leads is lost during writes
promises: [R3]
topology: topologies/clouds.yaml
distances: {within: 500us, between: 20ms}
load:
  - writes: {placement: eu, rate: 20}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
  - crypto: {placement: eu, rate: 100}
  - kubernetes: {placement: eu, rate: 20}
  - turnover: {placement: eu}
length: 22s
schedule:
  - {at: 4s, lose: cloud aws, for: 11s}
expect:
  writesBack: 10s
  writeErrors: 0
  cryptoErrors: 0
  affectedCryptoErrors: 0
  kubernetesErrors: 0
  cryptoGap: 1s
  affectedCryptoGap: 5s
  kubernetesGap: 5s
