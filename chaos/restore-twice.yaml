# All holders are destroyed while the directory lives on in other regions. Two operators restore at two holders at the
# same moment. The third holder is far from those two, so each has heard that all are empty before the other founds the
# group. Only one of them may succeed, no term may have two leaders, and the replicas must end with equal rows.
title: Two operators restore a placement at two holders at once
promises: [R23]
topology: ../topology/apart.yaml
distances: {within: 250us, between: 500us}
load:
  - writes: {placement: eu, rate: 20}
  - crypto: {placement: eu, rate: 50}
length: 35s
schedule:
  - {at: 3s, backUp: eu}
  - {at: 7s, kill: holders of eu}
  - {at: 7500ms, doctor: fails, with: [node, quorum, serving]}
  - {at: 8s, wipe: same}
  - {at: 9s, link: eu-north, to: [eu-west, eu-central], delay: 200ms}
  - {at: 11s, restore: eu, operators: 2}
expect:
  writesBack: 60s
  writers: 1
