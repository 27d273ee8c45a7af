"""Plays the guides about seals. The key service is a fake on the loopback address."""

import shutil

import pytest
import yaml
from key_services.google import Google

from local_federation.sealed_node import write_seals

SERVICES, ROTATION = "guides/key-services.md", "guides/key-service-rotation.md"


def test_passphrases_and_escrows(reader):
    # The last rotation is refused until the unlocked node has started.
    reader.play("guides/seals.md", repeating=["seal list", "seal rotate"])


def test_an_hsm(reader):
    if not (shutil.which("softhsm2-util") and shutil.which("pkcs11-tool")):
        pytest.skip("SKIPPED: there is no SoftHSM2; apt-get install softhsm2 opensc")
    reader.play("guides/hsm-seals.md")


def test_a_key_service_and_its_rotation(reader, tmp_path):
    federation = reader.federation
    file = federation.directory / "nodes/eu-west/seals.yaml"
    # The fake has its key in this location.
    reader.replacements["europe-west3"] = "europe-west6"
    with Google(tmp_path) as service:
        reader.play(SERVICES, "Define the seal")
        # The node reads the file only after its restart, when every address in it is the fake's.
        written = yaml.safe_load(file.read_text())["seals"]["google"]["googleKMS"]
        addresses = {"endpoint": service.url, "credentialsEndpoint": service.plain_url, "caFile": str(service.ca_file)}
        write_seals(file, {"google": {"googleKMS": written | addresses}})
        reader.play(SERVICES, "Add the seal, and remove the passphrase")
        service.is_allowed = False
        reader.play(SERVICES, "If the service refuses")
        service.is_allowed = True
        reader.play(SERVICES, "Seal with another federation")

        service.rotate()
        reader.play(ROTATION, "Follow the new version")
        reader.play(ROTATION, "Check all nodes, and retire the old version", repeating=["doctor"])

        federation.kill("eu-west")
        service.rotate()
        service.retire_old_versions()
        federation.claviger("local", "start", "eu-west", "--timeout", "2", check=False)
        reader.play(ROTATION, "If the old version was retired too early", repeating=["seal list"])
