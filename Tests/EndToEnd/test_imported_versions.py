"""An imported key gets new versions."""

import hmac
import os
from pathlib import Path

import pytest
from key_site import MESSAGE, KeySite

from local_federation import Federation


@pytest.fixture
def site(shared_federation: Federation, tenant: str, tmp_path: Path) -> KeySite:
    return KeySite(shared_federation, tenant, tmp_path)


def test_a_new_version_protects_and_the_old_one_still_verifies(site: KeySite) -> None:
    first = os.urandom(32)
    name = site.imported(first, "hmac-sha256")
    old = site.file(site.claviger(f"mac {name}", MESSAGE))
    assert "--new-version" in site.refusal(f"key rotate {name}")
    secret = os.urandom(48)
    shown = site.json(site.import_line(name, secret, "--new-version --expires 2070-01-01"))
    assert [version["state"] for version in shown["versions"]] == ["deactivated", "active"]
    assert shown["versions"][1]["expires"] == "2070-01-01T00:00:00Z"
    for endpoint in site.federation.endpoints().values():
        mac = site.file(hmac.digest(secret, MESSAGE, "sha256"))
        assert b"version 2" in site.claviger(f"verify {name} --mac {mac} --only --endpoint {endpoint}", MESSAGE)
    assert site.claviger(f"verify {name} --mac {old}", MESSAGE) == b"valid: version 1\n"
    site.claviger(f"key compromise {name} --version 1")
    assert "version 1, which is compromised" in site.refusal(site.import_line(name, first, "--new-version"))


def test_a_generation_is_refused_through_an_alias(site: KeySite) -> None:
    name = site.imported(os.urandom(32), "aes-256")
    alias = f"{site.tenant}/current"
    site.claviger(f"alias set {alias} {name}")
    option = f"--new-version --generation {site.json(f'key show {name}')['generation']}"
    assert f"stands for {name}" in site.refusal(site.import_line(alias, os.urandom(32), option))


def test_a_version_needs_an_imported_key_its_algorithm_and_both_rights(site: KeySite) -> None:
    secret = os.urandom(32)
    name = site.imported(os.urandom(32), "aes-256")
    assert "generated here" in site.refusal(site.import_line(site.create("aes-256"), secret, "--new-version"))
    assert "keyNotFound" in site.refusal(site.import_line(site.name(), secret, "--new-version --algorithm aes-256"))
    other_algorithm = site.import_line(name, secret, "--new-version --algorithm hmac-sha256")
    assert "must have the algorithm aes-256" in site.refusal(other_algorithm)
    assert "generationConflict" in site.refusal(site.import_line(name, secret, "--new-version --generation 7"))
    assert site.attempt(site.import_line(name, secret, "--new-version --exportable")).code == 2
    line = site.import_line(name, secret, "--new-version --algorithm aes-256")
    tenant = site.tenant.removeprefix("eu/")
    for action in ["importKey", "rotateKey"]:
        site.federation.allow(placement="eu", tenant=tenant, actions=["getPublicKey", action])
        assert "permissionDenied" in site.refusal(line)
    site.federation.allow(placement="eu", tenant=tenant, actions=["getPublicKey", "importKey", "rotateKey"])
    assert len(site.json(line)["versions"]) == 2


def test_no_material_gets_two_numbers_and_the_last_import_can_be_repeated(site: KeySite) -> None:
    first = os.urandom(32)
    second = os.urandom(32)
    name = site.imported(first, "hmac-sha256")
    assert len(site.json(site.import_line(name, first, "--new-version"))["versions"]) == 1
    for _ in range(2):
        assert len(site.json(site.import_line(name, second, "--new-version"))["versions"]) == 2

    assert "material of version 1" in site.refusal(site.import_line(name, first, "--new-version"))
    assert "material of version 2" in site.refusal(site.import_line(name, second, "--new-version --expires 2070-01-01"))
