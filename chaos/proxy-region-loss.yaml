# A client of the AWS KMS API knows one URL, so `claviger proxy` must hide the loss of a region from it. The proxy uses
# eu-west whenever that region serves. First the region dies. Then it leads again and falls silent, and when it wakes up
# it still has requests that another node has answered. No call may fail, and each CreateKey must make exactly one key.
title: The region that a proxy uses dies, and later falls silent
promises: [R3, R16]
topology: ../topology/three.yaml
distances: {within: 500us, between: 20ms}
load:
  - proxy: {placement: eu, rate: 100}
  - lifecycle: {placement: eu, rate: 20, clients: 2, keys: 4}
length: 30s
schedule:
  - {at: 2s, lose: region eu-west, for: 4s}
  - {at: 20s, handOver: eu, to: eu-west}
  - {at: 22s, pause: region eu-west, for: 5s}
expect:
  writesBack: 10s
