# Seals of this node beside /etc/claviger/passphrase: key services, HSMs, further passphrases, escrows.
# See seals.md and key-services.md in /usr/share/doc/claviger-tools/docs/guides.
# A node that has run takes a new one by `claviger seal add NAME`. For example:
#
# seals:
#   aws:
#     awsKMS: {key: "arn:aws:kms:eu-central-2:111122223333:key/ID", credentials: instance, jurisdictions: [CH]}
seals: {}
