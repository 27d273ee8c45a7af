"""Plays the guides to the AWS KMS API and to the proxy."""

from aws_site import AWSSite
from page_blocks import steps
from page_reader import Reader

from local_federation import ROOT

TOPOLOGY = ROOT / "topology/local.yaml"


def test_a_client_of_aws_kms_works_at_a_node_and_through_the_proxy(start_federation):
    federation = start_federation(TOPOLOGY)
    _, policy = steps("getting-started/tour.md", "Start a federation")
    with Reader(federation, TOPOLOGY, AWSSite(federation).environment()) as reader:
        reader.replacements |= {port: federation.ports.reserve() for port in ("7700", "7710")}
        reader.varying += [r"\bCLVK[A-Z0-9]{16}\b", r"[A-Za-z0-9+/]{22}=="]
        reader.play_step(policy)
        reader.play("guides/aws-kms.md", repeating=["aws kms list-keys", "policy put eu till"])
        reader.play("guides/running-the-proxy.md", "Start the proxy", repeating=["cat proxy.log"])
        reader.play("guides/running-the-proxy.md", "Survive the loss of a region")
        reader.play("guides/running-the-proxy.md", "If no node serves", repeating=["cat wrong.log"])
