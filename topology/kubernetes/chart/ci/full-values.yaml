# Takes every branch of the templates that the plain manifests do not.
image: {tag: next, pullSecrets: [{name: registry}]}
nodes:
  - {name: eu-1, region: eu-west-1, zone: eu-west-1a}
  - {name: eu-2, region: eu-west-1, nodeSelector: {pool: keys}, tolerations: [{key: keys, operator: Exists}]}
  - {name: "3", region: eu-north-1}
topology: |
  cluster: {name: shop}
  trustDomain: keys.example
signer: admin:7401
service: {type: LoadBalancer, annotations: {example.org/internal: "true"}}
storage: {className: fast}
plugin: {enabled: true}
