# Four of seven holders are lost, and none of them has a vote. Two are killed and two fall silent, so that calls to them
# time out. No call fails, and epochs go on activating beyond the 16 at which an absent voter pauses the turnover. When
# the four are back, every holder wipes those epochs.
title: Four non-voters are lost beside three voters
promises: [R22]
topology: topologies/non-voters.yaml
distances: {within: 250us, between: 500us}
load:
  - turnover: {placement: eu}
  - writes: {placement: eu, rate: 10}
  - crypto: {placement: eu, rate: 100, regions: [eu-west, eu-central, eu-north, eu-south]}
length: 55s
schedule:
  - {at: 4s, kill: [eu-4, eu-6]}
  - {at: 6s, pause: [eu-5, eu-7]}
  - {at: 12s, doctor: fails, with: [node]}
expect:
  waitingEpochs: 20
  turnovers: 20
  cryptoErrors: 0
  writeErrors: 0
  writesBack: 3s
  termsPerMinute: 0
