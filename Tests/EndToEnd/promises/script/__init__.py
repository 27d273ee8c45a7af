"""The script of commands that every release plays."""

from promises.script import applications, backups, keys, nodes, offline, partners

# The longest comes first, so that no play is left running alone at the end.
STORIES = [nodes.STORY, backups.STORY, keys.STORY, applications.STORY, partners.STORY, offline.STORY]

# The commands of a release that no step plays, and why. Their options are compared like all others.
NOT_PLAYED = {
    "backup schedule": "It never ends. `backup create --every` declares the same interval.",
    "ca serve": "It never ends. It runs in the background for `node join` and `ca renew`.",
    "cache serve": "It never ends.",
    "console": "It never ends.",
    "pkcs11 serve": "It never ends.",
    "proxy": "It never ends.",
    "demo": "It runs for minutes under load, in claviger-demo, which is not among the released programs.",
}

# The commands whose steps show only failures, and why.
NEVER_SUCCEEDS = {
    "placement adopt": "It needs six nodes, and a recovery from one that has missed a placement.",
    "seal rewrap": "It needs a key service.",
}
