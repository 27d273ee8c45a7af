# With the other files here, it takes every branch of the templates that the plain manifests do not.
image:
  tag: next
  digest: sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
  pullPolicy: IfNotPresent
  pullSecrets: [{name: registry}]
nodes:
  - {name: eu-1, region: eu-west-1, zone: eu-west-1a}
  - {name: eu-2, region: eu-west-1, nodeSelector: {pool: keys}, tolerations: [{key: keys, operator: Exists}]}
  - name: "3"
    region: eu-north-1
    seals: {passphrase: false}
    identitySecret: three-tls
    service: {annotations: {example.org/address: 192.0.2.3}, nodePorts: {peer: 30101, api: 30201, http: 30701}}
    storage: {data: 50Gi}
    salvage: [old-3]
    pod:
      args: [--log-level=info]
      resources: {requests: {cpu: 500m}}
      containers: [{name: agent, image: "registry.example/agent:1"}]
topology: |
  cluster: {name: shop}
  trustDomain: keys.example
signer: admin:7401
upgrade: {enabled: true, identitySecret: upgrade-tls, waitSeconds: 600, allowOutage: true}
disruptionBudget: {probe: true}
priorityClassName: keys
commonLabels: {example.org/team: security}
commonAnnotations: {example.org/owner: ann}
pods:
  all:
    annotations: {sidecar.istio.io/inject: "false"}
    tolerations: [{key: platform, operator: Exists}]
    affinity:
      nodeAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          nodeSelectorTerms:
            - matchExpressions: [{key: pool, operator: In, values: [keys]}]
            - matchExpressions: [{key: spare, operator: Exists}]
  nodes:
    topologySpreadConstraints: [{topologyKey: rack, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway}]
  hooks: {priorityClassName: hooks}
serviceMonitor: {enabled: true, labels: {release: prometheus}, interval: 30s}
service:
  type: LoadBalancer
  annotations: {example.org/internal: "true"}
  loadBalancerClass: example.org/internal
  loadBalancerSourceRanges: [192.0.2.0/24]
  externalTrafficPolicy: Local
storage: {className: fast}
plugin: {enabled: true, healthPort: 7312, metricsPort: 7311}
seals:
  definitions:
    hsm:
      pkcs11: {module: /opt/hsm/libvendor.so, token: claviger, key: root, pinFile: /etc/claviger/secret/pin}
    safe: {escrow: /etc/claviger/seals/safe.pub}
    aws:
      awsKMS:
        key: arn:aws:kms:eu-west-1:111122223333:key/1234abcd
        credentials: webIdentity
        role: arn:aws:iam::111122223333:role/claviger
        tokenFile: /etc/claviger/tokens/aws
        jurisdictions: [EU]
  serviceAccount: {create: true, annotations: {example.org/role: claviger}}
  tokens: {aws: sts.amazonaws.com}
  podLabels: {azure.workload.identity/use: "true"}
  networkPolicy: {enabled: true, egress: [{ports: [{port: 443}]}]}
  files: {safe.pub: "-----BEGIN PUBLIC KEY-----\n"}
  volumes: [{name: module, emptyDir: {}}]
  volumeMounts: [{name: module, mountPath: /opt/hsm, readOnly: true}]
  initContainers:
    - name: module
      image: registry.example/hsm-client:1
      command: [cp, -r, /opt/hsm/., /module]
      volumeMounts: [{name: module, mountPath: /module}]
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
  supplementalGroups: [105]
jobs:
  - placement: eu
    identityClaim: eu-backup
    to: s3://backups/eu?endpoint=https://s3.example&region=eu-west-1
    shares: s3://shares/eu?endpoint=https://s3.example&region=eu-west-1
    backupsCredentials: eu-backups
    sharesCredentials: eu-shares
    nodeSelector: {topology.kubernetes.io/region: eu-west-1}
    tolerations: [{key: keys, operator: Exists}]
    env: [{name: AWS_CA_BUNDLE, value: /etc/s3/ca.pem}]
    volumes: [{name: s3, configMap: {name: s3-authority}}]
    volumeMounts: [{name: s3, mountPath: /etc/s3}]
    backup: {enabled: true, every: 15m}
    prune: {enabled: true, schedule: 20 3 * * 0}
    drill: {enabled: true}
    auditExport: {enabled: true, args: [--jurisdiction=EU, --syslog=siem.example:514, --syslog-plain]}
    renew: {enabled: true}
  - placement: eu
    name: eu-ann
    endpoints: [eu-1.keys.example:7201]
    identitySecret: ann
    shares: s3://shares/eu?endpoint=https://s3.example&region=eu-west-1
    sharesCredentials: ann-shares
    resources: {limits: {memory: 256Mi}}
    wipe: {enabled: true}
ports: {http: 7701}
http:
  certificateSecret: nodes-tls
  networkPolicy: {enabled: true, from: [{ipBlock: {cidr: 192.0.2.0/24}}]}
proxies:
  - placement: eu
    nodes: [eu-1.keys.example:7701, "[2001:db8::2]:7701"]
    caConfigMap: claviger-ca
    certificateSecret: kms-tls
    jurisdictions: [EU, IE]
    regions: [eu-west-1]
  - placement: us
    nodes: [us-1.keys.example:7701]
    caConfigMap: claviger-ca
    certificateSecret: kms-us-tls
    jurisdictions: [US]
    regions: [us-east-1, us-west-2]
    replicas: 3
    service: {type: LoadBalancer, annotations: {example.org/internal: "true"}}
    nodeSelector: {pool: keys}
    tolerations: [{key: keys, operator: Exists}]
    resources: {limits: {memory: 256Mi}}
