image:
  # Where you have put the image of `make package`.
  repository: registry.example/claviger
  # The chart's version if empty.
  tag: ""
  # Not for the plugin, which must start without reading a Secret.
  pullSecrets: []

# The nodes of the topology that run in this cluster. Each needs the Secret RELEASE-NAME and gets a Service of that name.
#   - name: eu-1
#     region: eu-west-1     # topology.kubernetes.io/region of the machines that may hold its keys
#     zone: eu-west-1a      # optional, as are nodeSelector, tolerations, seals and httpCertificateSecret
nodes: []
# The text of the topology file (--set-file). If empty, make the ConfigMap RELEASE-topology with the key topology.yaml.
topology: ""
# HOST:PORT. With it a node joins by the `token` of its Secret and renews by itself; without it the Secret holds ca.pem,
# cert.pem and key.pem. The Secret also holds the `passphrase`, and PINs and passphrases of further seals.
signer: ""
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
  # LoadBalancer where peers or callers are outside the cluster.
  type: ClusterIP
  annotations: {}
storage: {className: "", data: 10Gi, audit: 20Gi}
resources:
  requests: {cpu: "1", memory: 1Gi}
  limits: {memory: 4Gi}
disruptionBudget:
  # How many nodes must stay ready when one is evicted. All of `nodes` but one if null.
  minAvailable: null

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
#     identitySecret: eu-backup          # with ca.pem, cert.pem and key.pem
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
