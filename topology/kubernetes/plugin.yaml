# /etc/claviger/plugin.yaml, for `claviger-kms-plugin --config`
socket: /run/claviger/kms.sock
socketMode: 0660
# The user and group that kube-apiserver runs as; both are 0 where it is a static pod of kubeadm.
# Leave both out under the systemd unit of the package, which may not give files away.
socketOwner: 0
socketGroup: 0
allowedUIDs: [0]

key: eu/acme/kubernetes
# Any nodes of the federation; the others are learned from them.
endpoints: [eu-west.keys.example:7201, eu-central.keys.example:7201, eu-north.keys.example:7201]
# Nearest first.
regions: [eu-west, eu-central, eu-north]
# Spreads Encrypt and Decrypt over the holders of the nearest region.
balance: region
identity: /etc/claviger/identity
trustDomain: claviger.local

statusRefresh: 2s
proofInterval: 30s
logLevel: info

# Both ports are closed unless they are named. They have no authentication.
# metricsAddress: 10.0.0.5:7311
# healthAddress: 127.0.0.1:7312
