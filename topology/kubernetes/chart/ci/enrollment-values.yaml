# Nodes, jobs and hooks that get their identities by their service accounts, under OpenShift.
nodes:
  - {name: eu-1, region: eu-west-1}
  - {name: eu-2, region: eu-central-1, topologyRegion: eu-central}
topology: |
  nodes:
    - {name: eu-1, region: eu-west}
signer: signer.example:7401
enrollment:
  enabled: true
  trustDomain: keys.example
  authorities: "-----BEGIN CERTIFICATE-----\n"
upgrade: {enabled: true, name: "spiffe://keys.example/workload/upgrade"}
openShift: true
jobs:
  - placement: eu
    identityName: spiffe://keys.example/workload/backup
    to: /backups
    prune: {enabled: true}
    auditExport: {enabled: true, follow: true, args: [--jurisdiction=EU, --https=https://siem.example]}
