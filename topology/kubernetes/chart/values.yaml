image:
  # Where you have put the image of `make package`.
  repository: registry.example/claviger
  # The chart's version if empty.
  tag: ""
  # For nodes only: the plugin must start without reading a Secret.
  pullSecrets: []

# The nodes of the topology that run in this cluster. Each needs the Secret RELEASE-NAME and gets a Service of that name.
#   - name: eu-1
#     region: eu-west-1     # topology.kubernetes.io/region of the machines that may hold its keys
#     zone: eu-west-1a      # optional, as are nodeSelector and tolerations
nodes: []
# The text of the topology file (--set-file). If empty, make the ConfigMap RELEASE-topology with the key topology.yaml.
topology: ""
# HOST:PORT. With it a node joins by the `token` of its Secret and renews by itself; without it the Secret holds ca.pem,
# cert.pem and key.pem. The Secret always holds the `passphrase`.
signer: ""
# As in the topology.
ports: {peer: 7101, api: 7201, metrics: 7301}
service:
  # LoadBalancer where peers or callers are outside the cluster.
  type: ClusterIP
  annotations: {}
storage: {className: "", data: 10Gi, audit: 20Gi}
resources:
  requests: {cpu: "1", memory: 1Gi}
  limits: {memory: 4Gi}

# Reads plugin.yaml and its identity from /etc/claviger of each control-plane host.
plugin:
  enabled: false
  nodeSelector: {node-role.kubernetes.io/control-plane: ""}
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 512Mi}
