"""A reader of the guides that build on the guide to the Vault API."""

from collections.abc import Iterator
from contextlib import contextmanager

from aws_site import HOLDERS
from page_blocks import steps
from page_reader import Reader
from vault_site import VaultSite


@contextmanager
def reader_with_token(site: VaultSite) -> Iterator[Reader]:
    """The reader has the tour's policy, and the token of the guide's "Create a token". Each site can have one."""
    # The guides set only the variables of Vault. The address must come from them, so it begins as a closed port.
    variables = {name: value for name, value in site.environment().items() if not name.startswith("BAO_")}
    variables["VAULT_ADDR"] = f"http://127.0.0.1:{site.federation.ports.reserve()}"
    with Reader(site.federation, environment=variables) as reader:
        reader.replacements = {str(port): site.ports[node] for port, node in enumerate(HOLDERS, 7701)}
        reader.replacements["7700"] = site.federation.ports.reserve()
        reader.replacements["127.0.0.1:7201"] = site.federation.endpoints()[HOLDERS[0]]
        _, policy = steps("getting-started/tour.md", "Start a federation")
        reader.play_step(policy)
        reader.play("guides/vault.md", "Create a token")
        yield reader
