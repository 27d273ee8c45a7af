"""A node that the KMIP port of a Claviger seals."""

import re
import tempfile
from pathlib import Path
from typing import Any

from kmip_site import HOLDERS, KMIPSite

from local_federation import ROOT, wait_for
from local_federation.sealed_node import SealedNode, write_seals


def new_seal(site: KMIPSite, name: str, holder: str = HOLDERS[0]) -> dict[str, Any]:
    """Follows the manual: a binding that releases nothing, two rights, and a key of the command line."""
    caller = site.caller(name, tenant=name, releasable=False, pinned=True, actions=["encrypt", "decrypt"])
    site.federation.allow(placement="eu", tenant=name, actions=["manage", "read"])
    site.claviger(f"key create eu/{name}/root --algorithm raw-aes-256")
    key = site.federation.json("key", "show", f"eu/{name}/root")["kmipId"]
    files = {"certificateFile": caller.certificate, "keyFile": caller.key, "caFile": site.authority}
    return {"endpoint": site.endpoint(holder), "key": key, "credentials": "keyFile", "jurisdictions": ["EU"]} | files


def test_another_federation_seals_a_node_and_can_lock_it_out(kmip_site: KMIPSite) -> None:
    seal = new_seal(kmip_site, "edge")

    def waits_because(words: str) -> None:
        wait_for(f"the seal names '{words}'", lambda: words in node.seal("prove", check=False).text)
        assert node.metric("claviger_sealed") == "1"

    with tempfile.TemporaryDirectory(prefix="claviger-") as folder:
        node = SealedNode(kmip_site.federation, Path(folder))
        topology = node.folder / "topology.yaml"
        topology.write_text(topology.read_text().replace("name: three", "name: edge"))
        node.passphrase.unlink()
        try:
            node.configure(kms={"kmip": seal})
            node.start()
            node.configure(kms={"kmip": seal | {"endpoint": kmip_site.outside_endpoint()}})
            node.start(sealed=True)
            waits_because("ended the connection")
            node.configure(kms={"kmip": new_seal(kmip_site, "other")})
            waits_because("Cryptographic Failure")
            kmip_site.claviger("key disable eu/edge/root")
            node.configure(kms={"kmip": seal})
            waits_because("Permission Denied")
            kmip_site.claviger("key enable eu/edge/root")
            node.configure(kms={"kmip": seal | {"endpoint": kmip_site.endpoint(HOLDERS[1])}})
            node.wait_until_open()
            kmip_site.claviger("kmip unbind eu edge")
            node.start(sealed=True)
            waits_because("Authentication Not Successful")
        finally:
            node.kill()


def test_a_federation_refuses_its_own_port_and_reports_that_of_another(
    own_kmip_site: KMIPSite, start_kmip_site, tmp_path: Path
) -> None:
    federation = own_kmip_site.federation
    topology = tmp_path / "other.yaml"
    topology.write_text((ROOT / "topology/three.yaml").read_text().replace("name: three", "name: other"))
    server = start_kmip_site(topology)
    seals = {"own": {"kmip": new_seal(own_kmip_site, "seals", HOLDERS[2])}, "kms": {"kmip": new_seal(server, "seals")}}
    for name in HOLDERS[:2]:
        folder = federation.directory / "nodes" / name
        write_seals(folder / "seals.yaml", seals)
        federation.kill(name)
        federation.start(name)
        refusal = own_kmip_site.claviger(f"seal add own --data {folder}/data", check=False)
        assert refusal.code == 1 and "has the cluster id of this node's own federation" in refusal.stderr
        own_kmip_site.claviger(f"seal add kms --data {folder}/data")
        own_kmip_site.claviger(f"seal remove passphrase --data {folder}/data")
    federation.kill(*HOLDERS)
    federation.start(*HOLDERS)

    def warns() -> bool:
        doctor = own_kmip_site.claviger("doctor --output json", check=False).text
        return f"only with one key of the KMIP server {server.endpoint()}" in doctor

    wait_for("the doctor warns", warns)
    report = own_kmip_site.claviger("report residency eu --format text").text
    key = seals["kms"]["kmip"]["key"]
    for name in HOLDERS[:2]:
        assert re.search(rf"{name} +kms +kmip +{key} +kmip://{server.endpoint()} +EU", report), report
