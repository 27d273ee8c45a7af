image:
  # Where you have put the image of `make package`.
  repository: registry.example/claviger
  # The chart's version if empty.
  tag: ""
  # Such as sha256:0123..., which then decides what runs.
  digest: ""
  # Always, IfNotPresent or Never. Kubernetes chooses if empty.
  pullPolicy: ""
  # Not for the plugin, which must start without reading a Secret.
  pullSecrets: []

# The nodes of the topology that run in this cluster. Each needs the Secret RELEASE-NAME and gets a Service of that name.
#   - name: eu-1
#     region: eu-west-1     # topology.kubernetes.io/region of the machines that may hold its keys
#     zone: eu-west-1a      # optional, as are nodeSelector, tolerations, seals and httpCertificateSecret
#     identitySecret: eu-1-tls           # a Secret of the type kubernetes.io/tls, instead of `signer`
#     topologyRegion: eu-west            # for `enrollment`, if the chart cannot read it in `topology`
#     service: {type: NodePort, annotations: {}, nodePorts: {peer: 30101, api: 30201, http: 30701}}
#     storage: {data: 50Gi}              # overrides fields of `storage`
#     salvage: [old-eu-1]                # claims with former data volumes, for `clavigerd --salvage`
#     pod: {}                            # as under `pods`
nodes: []
# The text of the topology file (--set-file). If empty, make the ConfigMap RELEASE-topology with the key topology.yaml.
topology: ""
# HOST:PORT. With it a node joins by the `token` of its Secret and renews by itself; without it the Secret holds ca.pem,
# cert.pem and key.pem. The Secret also holds the `passphrase`, and PINs and passphrases of further seals.
signer: ""
# Nodes, jobs and hooks get their certificates from `signer`, with the tokens of their service accounts. A node's account
# is RELEASE-NAME. A hook creates the node's Secret with a passphrase, unless the Secret or the node's volume exists.
enrollment:
  enabled: false
  trustDomain: ""
  # As in the signer's file of callers.
  audience: claviger-signer
  # The text of the signer's ca.pem (--set-file). The ConfigMap RELEASE-authorities has it as ca.pem.
  authorities: ""
# Hooks that check the topology and the seals before an upgrade, and then restart the nodes one at a time. Also `helm test`.
upgrade:
  # Off by default. Once it is true, an upgrade must say true or false.
  # enabled: true
  # The hooks' identity, which needs only readCluster. Either a SPIFFE URI that `enrollment` gives the account
  # RELEASE-upgrade, or a Secret.
  name: ""
  identitySecret: ""
  # How long a pod may take to start, and how long the federation may take until it can spare the next node.
  waitSeconds: 240
  # Also restarts a node without which a group never has a majority, such as the only node of a federation.
  allowOutage: false
# As in the topology. Add `http` if the nodes have an httpPort.
ports: {peer: 7101, api: 7201, metrics: 7301}
http:
  # A Secret of the type kubernetes.io/tls, which the HTTP port presents instead of the node's own certificate.
  certificateSecret: ""
  # Admits only `proxies` and the peers under `from` to the HTTP port, and everybody to the other ports.
  networkPolicy: {enabled: false, from: []}
# See docs/guides/kmip-bindings.md.
kmip:
  # A port for each placement, such as {eu: 5696}. A node that does not hold the placement closes its connections.
  ports: {}
  # Whether the ports also listen on IPv6.
  ipv6: false
  # A Secret of the type kubernetes.io/tls, which the ports present instead of the node's own certificate. A node's
  # kmipCertificateSecret overrides it.
  certificateSecret: ""
service:
  # LoadBalancer or NodePort where peers or callers are outside the cluster. A node's `service` overrides these fields.
  # Further fields: loadBalancerClass, loadBalancerSourceRanges and externalTrafficPolicy.
  type: ClusterIP
  annotations: {}
storage: {className: "", data: 10Gi, audit: 20Gi}
resources:
  requests: {cpu: "1", memory: 1Gi}
  limits: {memory: 4Gi}
disruptionBudget:
  # How many nodes must stay ready when one is evicted. All of `nodes` but one if null.
  minAvailable: null
  # A node is ready only while it counts towards its quorums (/quorumz). It needs an image of 0.4 or later.
  probe: false

# For all pods but the plugin's. Without it, any pod with a priority can preempt all nodes at once.
priorityClassName: ""
# Leaves the user, the group and fsGroup to the platform, as OpenShift's restricted SCC requires. Not for the plugin.
openShift: false
# For every object. Pods also get the labels.
commonLabels: {}
commonAnnotations: {}
# Options for each kind of pod; see docs/reference/helm-chart.md. An entry of `nodes`, `proxies` or `jobs` adds its `pod`.
#   labels, annotations, priorityClassName, nodeSelector, tolerations, affinity, topologySpreadConstraints,
#   securityContext, containerSecurityContext, resources, args, env, volumes, volumeMounts, initContainers, containers
pods:
  # Takes no args, containers or resources. The plugin gets only the labels and annotations.
  all: {}
  nodes: {}
  proxies: {}
  jobs: {}
  plugin: {}
  signer: {}
  hooks: {}
# ServiceMonitors of the Prometheus Operator for the nodes, and for the plugin if it has a metricsPort.
serviceMonitor:
  enabled: false
  labels: {}
  # Prometheus chooses if empty.
  interval: ""

# See docs/reference/helm-chart.md. Each field under `seals` of a node replaces the one here.
seals:
  # Whether `passphrase` of the node's Secret is a seal. Turn it off only after `claviger seal remove passphrase`.
  passphrase: true
  # Further seals, as under `seals:` in docs/guides/seals.md. The node's Secret is mounted at /etc/claviger/secret.
  definitions: {}
  # Public files by name, such as an escrow's key. They appear in /etc/claviger/seals.
  files: {}
  # What a PKCS #11 module needs, in the syntax of a pod. The mounts are those of the node's container.
  volumes: []
  volumeMounts: []
  initContainers: []
  supplementalGroups: []
  # The identity for a key service; see docs/guides/key-services.md. `create` makes an account for each node, named
  # RELEASE-NAME unless `name` is set. Without `create`, `name` is an account that exists.
  serviceAccount: {create: false, name: "", annotations: {}}
  # Audiences by file name. Tokens of the service account for them appear in /etc/claviger/tokens.
  tokens: {}
  # For a platform that gives an identity only to pods with a label.
  podLabels: {}
  # Lets a node connect only to DNS, the peer port, the signer's port, and what the rules under `egress` allow.
  networkPolicy: {enabled: false, egress: []}

# CronJobs, one entry for each placement; see docs/guides/kubernetes-jobs.md. No task runs unless it is enabled.
#   - placement: eu
#     identitySecret: eu-backup          # with ca.pem, cert.pem and key.pem; or with `enrollment`:
#     identityName: spiffe://keys.example/workload/backup     # for the account RELEASE-job-eu
#     to: s3://backups/eu?endpoint=https://s3.example&region=eu-west-1
#     shares: s3://shares/eu?endpoint=https://s3.example&region=eu-west-1
#     backupsCredentials: eu-backups     # Secrets with the key `credentials`, in AWS's format
#     sharesCredentials: eu-shares
#     backup: {enabled: true, every: 1h}
#     prune: {enabled: true}
#     drill: {enabled: true}
#     auditExport: {enabled: true, follow: true, args: [--jurisdiction=EU, --https=https://siem.example/claviger]}
jobs: []
# A PrometheusRule of the Prometheus Operator with the alerts for these CronJobs. It needs kube-state-metrics.
jobAlerts:
  enabled: false
  labels: {}

# Gateways for clients of the AWS KMS and Vault APIs, one for each placement; see docs/guides/running-the-proxy.md.
#   - placement: eu
#     nodes: [eu-1.keys.example:7701, eu-2.keys.example:7701, eu-3.keys.example:7701]
#     caConfigMap: claviger-ca           # with the ca.pem of the nodes' certificates
#     certificateSecret: kms-tls         # of the type kubernetes.io/tls
#     regions: [eu-west-1]               # topology.kubernetes.io/region of the machines that may see plaintext
#     jurisdictions: [EU]                # of those regions
proxies: []

# Reads plugin.yaml and its identity from /etc/claviger of each control-plane host.
plugin:
  enabled: false
  # A port on 127.0.0.1 of the host for liveness and readiness probes, such as 7312. No probes if null.
  healthPort: null
  # A port on the host's own address for Prometheus, such as 7311. It has no authentication. No metrics if null.
  metricsPort: null
  nodeSelector: {node-role.kubernetes.io/control-plane: ""}
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 512Mi}

# The signer, as RELEASE-signer with the port 7401. Give it a release and a namespace of its own.
signerServer:
  enabled: false
  # A Secret with the files of the authority's folder.
  authoritySecret: ""
  # The text of the file of callers (--set-file), and the files that it names.
  callers: ""
  files: {}
  # HOST:PORT of the API ports of nodes. Without any, the signer renews nothing.
  endpoints: []
  # As `service`, and with a nodePort.
  service: {type: ClusterIP}
  # The size of the volume on which the signer remembers the first key of each node.
  storage: 1Gi
