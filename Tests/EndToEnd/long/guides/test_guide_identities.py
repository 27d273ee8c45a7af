"""Plays the guides about certificates. long/test_expired_certificates.py plays the one about expired ones."""

from enrollment_site import Signer
from page_reader import Reader

from local_federation import wait_for


def authorities(reader) -> set[tuple[str, ...]]:
    """Returns the pairs of issuer and trusted CAs that the nodes have, or none while a node is unreachable."""
    status = reader.federation.claviger("ca", "status", check=False)
    return set() if status.code else {tuple(row.split()[2:4]) for row in status.text.splitlines()[1:]}


def test_issuing_renewing_and_revoking(reader):
    reader.replacements["7401"] = reader.federation.ports.reserve()
    reader.play("guides/identities.md")
    reader.play("guides/signer.md", repeating=["--token-file token --identity eu-4"])
    reader.play("guides/renewing-certificates.md")
    reader.play("guides/revoking-certificates.md", repeating=["key list"])


def test_enrolling(reader):
    clusters = Signer(reader.federation, ".local/ca", endpoints=[])
    (option,) = clusters.token(account="claviger-eu-4")
    reader.run("cp etcd.crt shop-etcd.pem")
    reader.replacements["7401"] = reader.federation.ports.reserve()
    reader.replacements["--token-file token"] = option
    reader.replacements["/etc/kubernetes/pki/apiserver-etcd-client"] = "machine"
    reader.play("guides/enrollment.md")


def test_replacing_a_ca(reader):
    page = "guides/replacing-a-ca.md"
    reader.play(page, "Replace a CA")
    for step in ("1. Trust both CAs", "2. Renew all certificates from the new CA", "3. Stop trusting the old CA"):
        before = authorities(reader)
        reader.play(page, step, repeating=["ca status"])
        wait_for(
            "all nodes have taken the step", lambda old=before: len(now := authorities(reader)) == 1 and now != old
        )
    reader.play(page, "If a CA cannot be removed")

    reader.run("claviger key create eu/acme/orders")


def test_a_ca_for_each_jurisdiction(new_federation):
    with Reader(new_federation()) as reader:
        reader.play("guides/jurisdiction-cas.md")
