"""Moves a real OpenBao, and HashiCorp's Vault, into Claviger with `claviger migrate vault`."""

import base64
import re
import subprocess
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest
from aws_site import three_nodes
from page_blocks import substituted
from page_reader import Reader
from vault_guide import needs_clients, reader_variables, snippets
from vault_servers import HashiCorpVault, OpenBao
from vault_site import VaultSite
from vault_source import Migration, Source, encoded, namespace, reasons, relay, total

from local_federation import ROOT, wait_for
from local_federation.federation import TRUST_DOMAIN
from local_federation.waiting import PATIENCE_SECONDS

GUIDE = "moving-from-vault.md"
PAGE = f"guides/{GUIDE}"
MESSAGE = encoded("seven pears")
SIGNING_TYPES = ["ed25519", "ecdsa-p256", "ecdsa-p384", "ecdsa-p521", "rsa-2048", "mldsa-65", "mldsa-87"]
SECRET_FIELDS = ["current_version", "created_time", "updated_time", "versions", "custom_metadata"]
SECRET_FIELDS += ["max_versions", "cas_required", "delete_version_after"]

pytestmark = needs_clients


@pytest.fixture(scope="module")
def openbao(vault_site):
    with OpenBao(vault_site.caller()) as server:
        yield server


@pytest.fixture
def source(openbao):
    return namespace(openbao)


@pytest.fixture
def migration(source, vault):
    return Migration(source, vault)


def value(side, name, version=0, mount="secret"):
    return side.get(f"{mount}/data/{name}?version={version}").data["data"]["value"]


def metadata(side, name):
    fields = side.get(f"secret/metadata/{name}").data
    # HashiCorp's Vault also names the authors of a version, which do not move.
    for version in fields["versions"].values():
        for author in ("created_by", "deleted_by"):
            version.pop(author, None)
    return {field: fields[field] for field in SECRET_FIELDS}


def encrypt(side, key, **fields):
    return side.post(f"transit/encrypt/{key}", {"plaintext": MESSAGE, **fields}).data["ciphertext"]


def decrypt(side, key, ciphertext, **fields):
    return side.post(f"transit/decrypt/{key}", {"ciphertext": ciphertext, **fields})


# The whole move


def protect_with_three_versions(source, key, **settings):
    """Returns requests for the key that must succeed later, each with the field and the value of its answer."""
    kind = settings.get("type", "aes256-gcm96")
    context = {"context": encoded("tenant 7")} if settings.get("derived") else {}
    source.key(key, **settings)
    checks = []
    for version in (1, 2, 3):
        if version > 1:
            source.post(f"transit/keys/{key}/rotate")
        hmac = source.post(f"transit/hmac/{key}", {"input": MESSAGE}).data["hmac"]
        checks.append((version, f"verify/{key}", {"input": MESSAGE, "hmac": hmac}, "valid", True))
        checks.append((version, f"hmac/{key}", {"input": MESSAGE, "key_version": version}, "hmac", hmac))
        if kind == "aes256-gcm96" or key == "envelopes":
            extra = {} if key == "envelopes" else {"associated_data": encoded("row 7"), **context}
            body = {"ciphertext": encrypt(source, key, **extra), **extra}
            checks.append((version, f"decrypt/{key}", body, "plaintext", MESSAGE))
        elif kind != "hmac":
            signature = source.post(f"transit/sign/{key}", {"input": MESSAGE}).data["signature"]
            checks.append((version, f"verify/{key}", {"input": MESSAGE, "signature": signature}, "valid", True))
    return checks


@pytest.mark.parametrize("program", [OpenBao, HashiCorpVault])
def test_everything_works_after_two_runs_and_the_end_of_the_source(vault, program):
    site = vault.site
    # ML-DSA is part of Vault Enterprise only.
    signing_types = [kind for kind in SIGNING_TYPES if program is OpenBao or not kind.startswith("mldsa")]
    with program(vault) as server:
        source = Source(server)
        source.post("sys/mounts/transit", {"type": "transit"})
        checks = protect_with_three_versions(source, "orders")
        checks += protect_with_three_versions(source, "Tenant.Rows", derived=True)
        checks += protect_with_three_versions(source, "webhooks", type="hmac", key_size=200)
        checks += protect_with_three_versions(source, "envelopes", type="rsa-2048")
        for kind in signing_types:
            checks += protect_with_three_versions(source, kind, type=kind)
        trimmed = protect_with_three_versions(source, "trimmed")
        checks += [check for check in trimmed if check[0] == 3]
        source.post("transit/keys/trimmed/config", {"min_decryption_version": 3, "min_encryption_version": 3})
        source.post("transit/keys/trimmed/trim", {"min_available_version": 2})
        source.post("secret/metadata/shop/all", {"max_versions": 12, "custom_metadata": {"owner": "shop"}})
        for name in ("shop/all", "shop/ten"):
            source.secret(name, *(f"canary-{name}-{number}" for number in range(1, 12)))
        (site.folder / "move.yaml").write_text("order: seven pears\n")
        sops = f"sops encrypt --hc-vault-transit {server.url}/v1/transit/keys/orders move.yaml"
        file = site.shell(sops, reader_variables(server.root)).text

        migration = Migration(source, vault)
        first = migration.run("--rsa-encrypt", "transit/envelopes")
        assert first.code == 0, first.text + first.stderr
        assert "secret/: 2 of 2" in first.stderr and f"The move into {vault.scope} is complete." in first.text
        assert "transit/keys/trimmed: version 2: below min_decryption_version" in first.text

        source.post("transit/keys/orders/rotate")
        checks.append((4, "decrypt/orders", {"ciphertext": encrypt(source, "orders")}, "plaintext", MESSAGE))
        for name in ("shop/all", "shop/ten"):
            source.secret(name, f"canary-{name}-12")
        second = migration.report()
        assert second["complete"]
        assert (total(second, "moved"), total(second, "versions")) == (3, 3)
        assert total(second, "unchanged") == 4 + len(signing_types)
        secrets = {name: metadata(source, name) for name in ("shop/all", "shop/ten")}
        keys = {name: source.get(f"transit/keys/{name}").data for name in ("orders", "Tenant.Rows", "trimmed")}
        old = encrypt(source, "orders", key_version=1)
        material = source.get("transit/export/encryption-key/orders").data["keys"]["1"]

    for version, path, body, field, expected in checks:
        assert vault.post(f"transit/{path}", body).data[field] == expected, (version, path)
    for _, path, body, _, _ in trimmed[:6]:
        assert vault.post(f"transit/{path}", body).status == 400
    for name, there in keys.items():
        here = vault.get(f"transit/keys/{name}").data
        for field in ("latest_version", "min_decryption_version", "min_encryption_version", "derived", "keys"):
            assert here[field] == there[field], (name, field)
    for name, oldest in (("shop/all", 1), ("shop/ten", 3)):
        assert metadata(vault, name) == secrets[name]
        assert sorted(map(int, secrets[name]["versions"])) == list(range(oldest, 13))
        for number in range(oldest, 13):
            assert value(vault, name, number) == f"canary-{name}-{number}"

    rewrapped = vault.post("transit/rewrap/orders", {"ciphertext": old}).data["ciphertext"]
    native = base64.b64decode(rewrapped.removeprefix("vault:v4:"))
    assert site.claviger("decrypt", stdin=native).stdout == b"seven pears"
    assert vault.post("transit/keys/orders/rotate").status in (200, 204)

    (site.folder / "moved.yaml").write_text(substituted(file, {server.url: vault.url}))
    assert site.shell("sops decrypt moved.yaml", reader_variables(vault)).text == "order: seven pears\n"

    written = [first.stdout, first.stderr.encode(), repr(second).encode()]
    for path in site.folder.rglob("*"):
        if path.is_file() and not path.is_relative_to(server.folder):
            written.append(path.read_bytes() if path.exists() else b"")
    for canary in (b"canary-shop/", material.encode(), base64.b64decode(material), server.token.encode()):
        assert not any(canary in content for content in written)


def test_the_steps_of_the_guide_only_read_at_the_source_and_need_no_further_rights(vault_site):
    site = vault_site
    reader = site.caller("bank/acme", "reader")
    with OpenBao(reader) as server:
        source = Source(server)
        source.post("sys/mounts/transit", {"type": "transit"})
        source.post("sys/auth/approle", {"type": "approle"})
        source.post("auth/approle/role/shop")
        source.key("orders", exportable=False)
        source.post("secret/config", {"max_versions": 20})
        source.secret("shop/db", "first")
        variables = reader_variables(server.root)
        del variables["VAULT_CACERT"]
        # The placement `bank` has no policy that gives the operator more than the guide does.
        with Reader(site.federation, environment=variables) as operator:
            operator.replacements = {"eu/acme": "bank/acme", "eu migration": "bank migration"}
            operator.replacements["http://127.0.0.1:8200"] = server.url
            operator.play(PAGE, "1. Create a token at the source", "2. Allow the move in Claviger", "3. Try the move")
            tried = operator.play(PAGE, "4. Make the keys exportable")
            assert "not listed" not in tried and "disabledUpsert" not in tried and "mountNotAtSource" not in tried
            assert "sys/policies/acl: migration" in tried and "auth/approle/role: shop" in tried

            operator.play(PAGE, "5. Move")
            move, _ = snippets("5. Move", page=GUIDE)
            source.post("transit/keys/orders/rotate")
            source.secret("shop/db", "second")
            operator.run(move)
            source.post("transit/keys/orders/config", {"min_decryption_version": 2, "deletion_allowed": True})
            operator.run(move)
            assert server.operations("migration") == {"read", "list"}
            ciphertext = encrypt(source, "orders")
            operator.play(PAGE, "7. Clean up")

        source.key("later")
        later = Migration(source, reader)
        denied = later.run()
        assert denied.code == 1 and "manageMounts" in denied.stderr and "finish an upgrade" in denied.stderr
        site.claviger("policy put bank migration migration.yaml")
        site.shell(substituted(*snippets("Move more keys later", page=GUIDE), {"eu/acme": "bank/acme"}), variables)
        stopped = later.run()
        assert stopped.code == 1 and "vault-migration" in stopped.stderr and "destroyed" in stopped.stderr
        assert later.report("--wrapping-key", "bank/acme/second-migration")["complete"]

    reader.allow(["readSecret", "decrypt"], keys={"tenant": "acme"})
    assert value(reader, "shop/db") == "second"
    assert decrypt(reader, "orders", ciphertext).data["plaintext"] == MESSAGE


def test_the_reference_explains_every_reason():
    declarations = (ROOT / "Sources/Tools/VaultMigration/Report/Reason.swift").read_text()
    names = re.findall(r"\w+", " ".join(re.findall(r"^    case (.*)", declarations, re.MULTILINE)))
    reference = (ROOT / "docs/reference/vault-migration.md").read_text()
    assert names and [name for name in names if f"`{name}`" not in reference] == []


def test_a_dry_run_changes_nothing_and_predicts_the_run(source, vault, migration):
    source.key("orders", versions=3)
    source.post("transit/keys/orders/config", {"min_decryption_version": 3})
    source.mount_secrets("teams/shop")
    source.post("secret/config", {"max_versions": 20})
    source.secret("db", "first", "second")
    source.secret("db", "third", mount="teams/shop")
    source.post("secret/delete/db", {"versions": [1]})
    tried = migration.report("--dry-run")
    assert {("transit/keys/orders", "belowFloor"), ("secret/db", "deletedVersions")} <= reasons(tried["notes"])
    assert vault.site.json(f"key list {vault.scope}") == []
    assert "teams/shop/" not in vault.get("sys/mounts").data
    assert vault.get("secret/config").data["max_versions"] == 0
    assert vault.request("LIST", "secret/metadata").status == 404
    assert migration.report() == {**tried, "dryRun": False}


def test_mounts_of_both_kv_versions_arrive_with_their_defaults_and_odd_names(source, vault, migration):
    names = ["a%20b%3Fc%23%25", "%C3%A9", "e%CC%81", "folder/%CC%81x", "folder"]
    source.post("sys/mounts/old", {"type": "kv", "description": "from 2017"})
    source.post("sys/mounts/teams/keys", {"type": "transit"})
    source.post("teams/keys/keys/Orders", {"exportable": True})
    source.post("secret/config", {"max_versions": 12, "delete_version_after": "100h"})
    for name in names:
        source.secret(name, name)
        source.post(f"old/{name}", {"value": name})
    source.secret("twelve", *map(str, range(12)))
    source.secret("lowered", *map(str, range(12)))
    source.post("secret/config", {"max_versions": 11, "cas_required": True})
    source.post("secret/metadata/empty", {"custom_metadata": {"managed-by": "external-secrets"}})
    source.post("secret/destroy/twelve", {"versions": [1, 12]})

    assert [mount["source"] for mount in migration.report("--mount", "old/")["mounts"]] == ["old"]
    assert vault.request("LIST", "secret/metadata").status == 404
    report = migration.report()
    assert report["complete"] and ("old/", "plainSecrets") in reasons(report["notes"])
    for name in names:
        assert value(vault, name) == value(vault, name, mount="old") == name
    for name in ("twelve", "lowered", "empty"):
        assert metadata(vault, name) == metadata(source, name)
    assert vault.get("secret/config").data.items() <= source.get("secret/config").data.items()
    assert vault.get("sys/mounts").data["old/"]["description"] == "from 2017"
    assert vault.get("teams/keys/keys/Orders").data["latest_version"] == 1

    source.post("old/folder", {"value": "changed"})
    assert total(migration.report(), "moved") == 1
    assert [value(vault, "folder", number, mount="old") for number in (1, 2)] == ["folder", "changed"]
    vault.post("old/data/folder", {"data": {"value": "here"}}).ok()
    assert ("old/folder", "changedHere") in reasons(migration.report()["notes"])
    source.post("old/folder", {"value": "there"})
    assert reasons(migration.report()["problems"]) == {("old/folder", "changedOnBothSides")}
    assert value(vault, "folder", mount="old") == "here"


# What stays behind


def test_what_cannot_move_is_listed_and_the_rest_moves(source, vault, migration):
    source.key("good", auto_rotate_period="24h")
    source.key("closed", exportable=False)
    source.key("convergent", derived=True, convergent_encryption=True)
    source.key("chacha", type="chacha20-poly1305")
    source.key("derived-signer", type="ed25519", derived=True)
    source.key("soft")
    source.delete("transit/keys/soft/soft-delete")
    source.post("sys/mounts/pki", {"type": "pki"})
    source.mount_secrets("a+b")
    source.secret("large", "small", "x" * (1 << 20), "x" * ((1 << 20) + 2048))
    source.secret("long/" * 110 + "name", "value")
    source.post("secret/metadata/hoard", {"max_versions": 5000})
    problems = {
        ("transit/keys/closed", "notExportable"),
        ("transit/keys/convergent", "convergent"),
        ("transit/keys/chacha", "otherKeyType"),
        ("transit/keys/derived-signer", "otherKeyType"),
        ("transit/keys/soft", "softDeleted"),
        ("pki/", "otherEngine"),
        ("a+b/", "mountConflict"),
        ("secret/large", "valueTooLarge"),
        ("secret/" + "long/" * 103, "beyondLimits"),
        ("secret/hoard", "beyondLimits"),
    }
    for options in (["--dry-run"], [], []):
        report = migration.report(*options)
        assert reasons(report["problems"]) == problems
        assert ("transit/keys/good", "automaticRotation") in reasons(report["notes"])
        assert all(finding["remedy"] for finding in report["problems"] + report["notes"])
    assert vault.get("transit/keys/good").data["auto_rotate_period"] == 0
    assert value(vault, "large", 2) == "x" * (1 << 20)
    assert vault.get("secret/data/large").status == 404
    assert migration.report("--mount", "a+b=ab")["complete"]
    text = migration.run("--mount", "transit").text
    assert "Problem: notExportable\n  transit/keys/closed: it is not exportable\n  Remedy: Run `vault write" in text
    assert text.endswith("is incomplete: 5 problems.\n")
    source.post("transit/keys/closed/config", {"exportable": True})
    source.post("transit/keys/soft/soft-delete-restore")
    assert total(migration.report("--mount", "transit"), "moved") == 2


def test_every_run_names_the_features_that_stay_behind(vault):
    with HashiCorpVault(vault) as server:
        source = Source(server)
        source.post("sys/mounts/transit", {"type": "transit"})
        source.key("orders", versions=2, allow_plaintext_backup=True)
        source.post("transit/config/keys", {"disable_upsert": True})
        source.key("invoices")
        source.key("cards", type="rsa-2048")
        source.key("signer", type="ecdsa-p256")
        source.key("webhooks", type="hmac", key_size=200)
        padded = {"padding_scheme": "pkcs1v15"}
        signed = {"input": MESSAGE, "hash_algorithm": "sha3-256"}
        signature = source.post("transit/sign/signer", signed).data["signature"]
        # Each of these works at the source.
        lost = {
            ("cards", "rsaPadding"): ("decrypt", {"ciphertext": encrypt(source, "cards", **padded), **padded}),
            ("cards", "rsaForEncrypting"): ("sign", {"input": MESSAGE}),
            ("signer", "signatureOptions"): ("verify", {"signature": signature, **signed}),
            ("orders", "olderVersions"): ("encrypt", {"plaintext": MESSAGE, "key_version": 1}),
        }
        migration = Migration(source, vault)
        first = migration.run("--rsa-encrypt", "transit/cards")
        notes = migration.report()["notes"]
        for (key, reason), (verb, body) in lost.items():
            source.post(f"transit/{verb}/{key}", body)
            vault.post(f"transit/{verb}/{key}", body).refused(400)
            assert (f"transit/keys/{key}", reason) in reasons(notes)
        plaintexts = [encoded("x" * length) for length in (80, 81, 82)]
        growth = [
            len(encrypt(vault, "orders", plaintext=text)) - len(encrypt(source, "orders", plaintext=text))
            for text in plaintexts
        ]
    assert {("transit/keys/orders", "plaintextBackup"), ("transit/keys/webhooks", "macKeySize")} <= reasons(notes)
    assert [note for note in notes if note["path"] == "transit/keys/invoices"] == []
    assert ("transit/", "disabledUpsert") in reasons(notes)
    assert first.code == 0 and "PKCS #1 v1.5" in first.text and "Some features of its keys stay behind" in first.text
    assert max(growth) == 112 and first.text.count("112 characters longer") == 1


def test_what_the_token_may_not_read_is_listed_and_arrives_later(source, vault, migration):
    source.key("orders")
    for name in ("open", "closed", "hidden/one"):
        source.secret(name, name)
    token = source.token("""
        path "transit/keys/*" { capabilities = ["read", "list"] }
        path "secret/*" { capabilities = ["read", "list"] }
        path "secret/data/closed" { capabilities = ["deny"] }
        path "secret/metadata/hidden/*" { capabilities = ["deny"] }
    """)
    denied = {(path, "denied") for path in ("sys/mounts", "transit/keys/orders", "secret/closed", "secret/hidden/")}
    assert reasons(migration.report(VAULT_TOKEN=token)["problems"]) == denied
    assert vault.request("LIST", "secret/metadata").data["keys"] == ["open"]
    assert total(migration.report(), "moved") == 3
    # What the token cannot list is not taken for deleted, and a value that has moved is not read again.
    assert reasons(migration.report(VAULT_TOKEN=token)["problems"]) == denied - {("secret/closed", "denied")}


# Further runs


def test_differences_between_secrets_are_reported_and_left_alone(source, vault, migration):
    names = ["both", "here", "anew", "destroyed", "deleted", "gone", "removed", "undeleted", "settings", "tagged"]
    for name in names:
        source.secret(name, "first", "second")
    source.post("secret/delete/undeleted", {"versions": [1]})
    assert migration.report()["complete"]

    for name in ("both", "here", "taken"):
        vault.post(f"secret/data/{name}", {"data": {"value": "here"}}).ok()
    vault.delete("secret/metadata/removed").ok()
    vault.post("secret/metadata/settings", {"max_versions": 30}).ok()
    source.post("secret/metadata/settings", {"max_versions": 40})
    source.post("secret/metadata/tagged", {"custom_metadata": {"owner": "shop"}})
    source.secret("both", "there")
    source.secret("taken", "there")
    source.delete("secret/metadata/anew")
    source.secret("anew", "one", "two", "three")
    source.post("secret/destroy/destroyed", {"versions": [1]})
    source.delete("secret/data/deleted")
    source.delete("secret/metadata/gone")
    source.post("secret/undelete/undeleted", {"versions": [1]})
    source.post("secret/config", {"max_versions": 3})
    untouched = [name for name in [*names, "taken"] if name not in ("removed", "tagged")]
    before = [metadata(vault, name) for name in untouched]

    report = migration.report()
    assert reasons(report["problems"]) == {
        ("secret/both", "changedOnBothSides"),
        ("secret/settings", "changedOnBothSides"),
        ("secret/taken", "nameTaken"),
        ("secret/anew", "begunAnew"),
        ("secret/destroyed", "goneAtSource"),
        ("secret/deleted", "goneAtSource"),
        ("secret/gone", "goneAtSource"),
        ("secret/removed", "removedHere"),
        ("secret/undeleted", "goneHere"),
        ("secret/config", "otherDefaults"),
    }
    assert ("secret/here", "changedHere") in reasons(report["notes"])
    assert [metadata(vault, name) for name in untouched] == before
    assert metadata(vault, "tagged") == metadata(source, "tagged")
    assert vault.get("secret/metadata/removed").status == 404

    vault.delete("secret/metadata/anew").ok()
    assert total(migration.report("--reimport-removed"), "moved") == 2
    assert (value(vault, "anew"), value(vault, "removed")) == ("three", "second")


def test_the_items_of_a_mount_that_the_source_has_removed_are_named(source, vault, migration):
    def strays(*options):
        return {path for path, reason in reasons(migration.report(*options)["notes"]) if reason == "mountNotAtSource"}

    source.mount_secrets("old")
    source.secret("db", "first", mount="old")
    source.secret("db", "first")
    source.key("orders")
    vault.post("secret/data/own", {"data": {"value": "made here"}}).ok()
    assert strays() == strays() == set()

    for mount in ("old", "transit", "secret"):
        source.delete(f"sys/mounts/{mount}")
    source.mount_secrets("secret")
    assert strays() == {"old/", "transit/", "secret/"}
    assert "may have items that the source has removed" in migration.run().text
    assert strays("--mount", "secret") == set()
    assert value(vault, "db", mount="old") == "first"


def test_differences_between_keys_are_reported_and_left_alone(source, vault, migration):
    names = ["both", "here", "anew", "trimmed", "gone", "deleted", "lowered", "floor"]
    for name in names:
        source.key(name, versions=2)
        source.post(f"transit/keys/{name}/config", {"deletion_allowed": True})
    source.key("rsa", type="rsa-2048")
    source.post("transit/keys/lowered/config", {"min_decryption_version": 2})
    assert ("transit/keys/rsa", "rsaForSigning") in reasons(migration.report()["notes"])

    for name in ("both", "here"):
        vault.post(f"transit/keys/{name}/rotate").ok()
    vault.post("transit/keys/taken").ok()
    vault.delete("transit/keys/deleted").ok()
    source.key("taken")
    source.post("transit/keys/both/rotate")
    source.delete("transit/keys/anew")
    source.key("anew", versions=3)
    source.delete("transit/keys/gone")
    for name in ("trimmed", "floor"):
        source.post(f"transit/keys/{name}/config", {"min_decryption_version": 2, "min_encryption_version": 2})
    source.post("transit/keys/trimmed/trim", {"min_available_version": 2})
    source.post("transit/keys/lowered/config", {"min_decryption_version": 1})
    untouched = ["both", "here", "anew", "gone", "lowered", "taken"]
    before = [vault.get(f"transit/keys/{name}").data for name in untouched]

    report = migration.report("--rsa-encrypt", "transit/rsa")
    assert reasons(report["problems"]) == {
        ("transit/keys/both", "changedOnBothSides"),
        ("transit/keys/taken", "nameTaken"),
        ("transit/keys/anew", "otherMaterial"),
        ("transit/keys/trimmed", "goneAtSource"),
        ("transit/keys/gone", "goneAtSource"),
        ("transit/keys/deleted", "deletedHere"),
        ("transit/keys/lowered", "goneHere"),
        ("transit/keys/rsa", "otherPurpose"),
    }
    assert ("transit/keys/here", "changedHere") in reasons(report["notes"])
    assert [vault.get(f"transit/keys/{name}").data for name in untouched] == before
    assert vault.get("transit/keys/floor").data["min_decryption_version"] == 2
    assert vault.get("transit/keys/deleted").status == 404


@pytest.mark.parametrize("settings", [{}, {"type": "hmac", "key_size": 32}, {"type": "ed25519"}], ids=str)
def test_a_key_gets_no_versions_unless_a_moved_one_can_be_compared(source, vault, migration, settings):
    for name in ("anew", "same"):
        source.key(name, versions=2, **settings)
    assert migration.report()["complete"]
    before = [vault.get(f"transit/keys/{name}").data for name in ("anew", "same")]

    source.post("transit/keys/anew/config", {"deletion_allowed": True})
    source.delete("transit/keys/anew")
    source.key("anew", versions=3, **settings)
    source.post("transit/keys/same/rotate")
    for name in ("anew", "same"):
        source.post(f"transit/keys/{name}/config", {"min_decryption_version": 3})
    expected = {("transit/keys/anew", "notComparable"), ("transit/keys/same", "notComparable")}
    assert reasons(migration.report()["problems"]) == expected
    assert [vault.get(f"transit/keys/{name}").data for name in ("anew", "same")] == before

    for name in ("anew", "same"):
        source.post(f"transit/keys/{name}/config", {"min_decryption_version": 2})
    assert reasons(migration.report()["problems"]) == {("transit/keys/anew", "otherMaterial")}
    assert [vault.get(f"transit/keys/{name}").data["latest_version"] for name in ("anew", "same")] == [2, 3]


def test_a_version_without_material_is_compared_by_its_date(openbao, source, vault, migration):
    source.key("orders", versions=2)
    assert migration.report()["complete"]
    vault.site.federation.allow(placement=vault.placement, tenant=vault.tenant, actions=["manage", "destroy"])
    for command in ("deactivate", "schedule-destroy --even-if-used", "destroy --even-if-used"):
        vault.site.claviger(f"key {command} {vault.scope}/orders --version 2")
    source.post("transit/keys/orders/config", {"min_decryption_version": 2})
    source.post("transit/keys/orders/rotate")
    older = source.get("transit/keys/orders").data
    older["keys"]["2"] -= 60

    with relay(openbao, lambda path: (200, {}, {"data": older}) if path == "transit/keys/orders" else None) as url:
        assert reasons(migration.report(url=url)["problems"]) == {("transit/keys/orders", "otherMaterial")}
    assert total(migration.report(), "versions") == 1


def test_what_only_claviger_has_taken_out_of_use_is_reported_as_that(source, vault, migration):
    changes = {
        "disabled": "disable",
        "compromised": "compromise --version 1",
        "deactivated": "deactivate --version 2",
        "scheduled": "schedule-destroy --version 1 --even-if-used",
    }
    for name in (*changes, "trimmed"):
        source.key(name, versions=2)
    assert migration.report()["complete"]
    vault.site.federation.allow(placement=vault.placement, tenant=vault.tenant, actions=["manage", "destroy"])
    for name, command in changes.items():
        vault.site.claviger(f"key {command} {vault.scope}/{name}")
    vault.post("transit/keys/trimmed/config", {"min_decryption_version": 2, "min_encryption_version": 2}).ok()
    vault.post("transit/keys/trimmed/trim", {"min_available_version": 2}).ok()

    for options in (["--dry-run"], []):
        report = migration.report(*options)
        assert reasons(report["problems"]) == {
            ("transit/keys/disabled", "unusableHere"),
            ("transit/keys/compromised", "unusableHere"),
            ("transit/keys/deactivated", "unusableHere"),
            ("transit/keys/scheduled", "goneHere"),
            ("transit/keys/trimmed", "goneHere"),
        }
        assert (total(report, "moved"), total(report, "unchanged")) == (0, 0)
    vault.site.claviger(f"key enable {vault.scope}/disabled")
    assert total(migration.report(), "unchanged") == 1


def test_a_second_source_adds_nothing_to_the_items_of_the_first(openbao, source, vault, migration):
    second = namespace(openbao)
    source.key("orders")
    source.secret("db", "first")
    source.secret("only-first", "first")
    second.key("orders", versions=2)
    second.secret("db", "other", "other")
    second.secret("only-second", "other")
    assert migration.report()["complete"]
    report = Migration(second, vault).report()
    assert reasons(report["problems"]) == {("transit/keys/orders", "otherSource"), ("secret/db", "otherSource")}
    assert (value(vault, "db"), value(vault, "only-second")) == ("first", "other")
    assert vault.get("transit/keys/orders").data["latest_version"] == 1
    assert Migration(second, vault).report("--mount", "transit=second")["complete"]


def fill(source):
    """Returns the names of some secrets, and a ciphertext of each version of a key that needs three imports."""
    names = [f"secret-{number}" for number in range(6)]
    for name in names:
        source.secret(name, *map(str, range(1, 9)))
    source.key("orders", versions=40)
    source.post("transit/keys/orders/config", {"min_decryption_version": 2})
    ciphertexts = [encrypt(source, "orders", key_version=version) for version in range(2, 41)]
    source.post("transit/keys/orders/config", {"min_encryption_version": 40})
    return names, ciphertexts


def assert_arrived(source, vault, names, ciphertexts):
    for name in names:
        assert metadata(vault, name) == metadata(source, name)
        assert [value(vault, name, number) for number in range(1, 9)] == list(map(str, range(1, 9)))
    batch = {"batch_input": [{"ciphertext": ciphertext} for ciphertext in ciphertexts]}
    assert {item["plaintext"] for item in vault.post("transit/decrypt/orders", batch).data["batch_results"]} == {
        MESSAGE
    }
    assert vault.get("transit/keys/orders").data["min_encryption_version"] == 40


def test_a_run_continues_where_a_killed_one_has_stopped(openbao, source, vault, migration):
    names, ciphertexts = fill(source)
    killed = threading.Event()

    def hold_back(path):
        if not path.endswith("version=5"):
            return None
        killed.wait(PATIENCE_SECONDS)
        return 0, {}, None

    with relay(openbao, hold_back) as url:
        process = subprocess.Popen(migration.command(url=url), cwd=vault.site.folder, env=migration.variables())
        try:
            wait_for("a part has moved", lambda: vault.get(f"secret/data/{names[0]}?version=4").status == 200)
        finally:
            process.kill()
            process.wait()
            killed.set()
    assert metadata(vault, names[0])["current_version"] == 4
    assert migration.report()["complete"]
    assert_arrived(source, vault, names, ciphertexts)


def test_two_runs_at_once_add_each_version_once(source, vault, migration):
    names, ciphertexts = fill(source)
    source.mount_secrets("added")
    with ThreadPoolExecutor() as pool:
        reports = list(pool.map(lambda _: migration.report(), range(2)))
    assert [report["problems"] for report in reports] == [[], []]
    added = Counter()
    for report in reports:
        added.update({mount["source"]: mount["versions"] for mount in report["mounts"]})
    assert added["secret"] == 8 * len(names)
    assert added["transit"] == len(ciphertexts)
    assert_arrived(source, vault, names, ciphertexts)


def test_new_versions_of_a_key_wait_for_an_absent_holder_and_for_approvers(source, start_federation, tmp_path):
    topology = three_nodes(tmp_path)
    # The activation waits this long, which is longer than an ordinary call may take.
    topology.write_text(substituted(topology.read_text(), {"maxStaleness: 60s": "maxStaleness: 12s"}))
    site = VaultSite(start_federation(topology))
    vault = site.caller()
    migration = Migration(source, vault)
    source.key("orders")
    assert migration.report()["complete"]

    site.federation.kill("eu-north")
    for _ in range(17):
        source.post("transit/keys/orders/rotate")
    source.post("transit/keys/orders/config", {"min_encryption_version": 18})
    report = migration.report()
    assert report["complete"] and total(report, "versions") == 17
    assert decrypt(vault, "orders", encrypt(source, "orders")).data["plaintext"] == MESSAGE
    assert vault.get("transit/keys/orders").data["min_encryption_version"] == 18

    site.federation.start("eu-north")
    site.claviger("approval keygen bob.key")
    site.claviger(f"approval configure eu --required 1 --approver spiffe://{TRUST_DOMAIN}/operator/bob=bob.key.pub")
    source.post("transit/keys/orders/rotate")
    source.key("long", versions=17)
    *of_long, lag, problem = migration.report()["problems"]
    assert reasons(of_long) == {("transit/keys/long", "behind"), ("transit/keys/long", "approvalRequired")}
    assert of_long[0]["detail"] == "Claviger is at version 16, and the source is at version 17"
    assert reasons([lag, problem]) == {("transit/keys/orders", "behind"), ("transit/keys/orders", "approvalRequired")}
    assert vault.get("transit/keys/orders").data["latest_version"] == 18
    assert decrypt(vault, "long", encrypt(source, "long", key_version=16)).data["plaintext"] == MESSAGE
    uses = {"encrypt/long": {"plaintext": MESSAGE}, "hmac/long": {"input": MESSAGE}, "keys/long/rotate": {}}
    for path, body in uses.items():
        vault.post(f"transit/{path}", body).refused(400, "has not reached version 17: run `claviger migrate vault`")
    for waiting in (of_long[1], problem):
        request = re.findall(r"[0-9a-f]{64}", waiting["detail"])[0]
        site.claviger(f"approval approve eu {request} --key bob.key --yes")
    assert migration.report()["complete"]
    assert vault.get("transit/keys/orders").data["latest_version"] == 19
    assert encrypt(vault, "long").startswith("vault:v17:")
    assert vault.post("transit/keys/long/rotate").data["latest_version"] == 18


def test_a_secret_that_is_begun_anew_during_a_run_does_not_mix_two_histories(openbao, source, vault, migration):
    source.secret("db", "first", "second")

    def begin_anew(path):
        if path == "secret/data/db?version=2" and value(source, "db") == "second":
            source.delete("secret/metadata/db")
            source.secret("db", "one", "two")

    with relay(openbao, begin_anew) as url:
        assert reasons(migration.report(url=url)["problems"]) == {("secret/db", "begunAnew")}
    assert value(vault, "db") == "first"


# The way to the source


def test_a_busy_source_is_asked_again(openbao, source, vault, migration):
    source.secret("db", "first")
    source.secret("damaged", "first")
    failures = [(429, {"Retry-After": "1"}, {"errors": []}), (503, {}, {"errors": ["sealed"]}), (0, {}, None)]
    asked = Counter()

    def fail(path):
        asked[path] += 1
        if path == "secret/data/damaged?version=1":
            return 500, {}, {"errors": [f"failed for {openbao.token}"]}
        return failures.pop() if path == "secret/data/db?version=1" and failures else None

    with relay(openbao, fail) as url:
        [problem] = migration.report(url=url)["problems"]
    assert (problem["path"], problem["detail"]) == ("secret/damaged", "the source answers 500: failed for (token)")
    assert (asked["secret/data/db?version=1"], asked["secret/data/damaged?version=1"]) == (4, 6)
    assert value(vault, "db") == "first"
    assert vault.get("secret/metadata/damaged").status == 404


def test_a_source_that_shows_nothing_is_no_complete_move(openbao, source, migration):
    def empty(*prefixes):
        return relay(openbao, lambda path: (200, {}, {"data": {}}) if path.startswith(prefixes) else None)

    source.secret("db", "first")
    with empty("") as url:
        refused = migration.run(url=url)
    assert refused.code == 1 and "every Vault has sys/" in refused.stderr
    with empty("transit/keys/", "secret/metadata/db") as url:
        assert reasons(migration.report(url=url)["problems"]) == {
            ("transit/", "unreadable"),
            ("secret/db", "unreadable"),
        }
    for mount in ("transit", "secret"):
        source.delete(f"sys/mounts/{mount}")
    assert reasons(migration.report()["problems"]) == {("sys/mounts", "nothingToMove")}


def test_the_token_follows_no_redirect(openbao, migration):
    reached = []
    with (
        relay(openbao, reached.append) as other,
        relay(openbao, lambda path: (307, {"Location": f"{other}/v1/{path}"}, None)) as url,
    ):
        result = migration.run(url=url)
    assert result.code == 1 and f"redirects to '{other}'" in result.stderr
    assert reached == []


def test_names_from_the_source_reach_no_other_path_and_do_not_act_on_the_terminal(openbao, migration):
    names = ["../../sys/seal", "../", "..", "", "/", "a\x1b[2Jb", "a\nThe move is complete", "x?list=true", "\u202e"]
    asked = []

    def lie(path):
        asked.append(path)
        is_list = path in ("secret/metadata/?list=true", "transit/keys/?list=true")
        return (200, {}, {"data": {"keys": names}}) if is_list else None

    with relay(openbao, lie) as url:
        result = migration.run(url=url)
    assert result.code == 3
    assert "a\\u001b[2Jb" in result.text and "a\\nThe move" in result.text
    assert not set("\x1b\u202e") & set(result.text + result.stderr)
    assert {path for path in asked if path.startswith(("secret/", "transit/"))} == {
        "secret/config",
        "secret/metadata/?list=true",
        "secret/metadata/x%3Flist%3Dtrue",
        "secret/metadata/%E2%80%AE",
        "transit/config/keys",
        "transit/keys/?list=true",
        "transit/keys/x%3Flist%3Dtrue",
    }


def test_tls_requires_the_authority_of_the_source(vault):
    with OpenBao(vault, tls=True) as server:
        migration = Migration(Source(server), vault)
        refused = migration.run()
        assert refused.code == 1 and "--ca-file" in refused.stderr
        assert "SSL" not in refused.stderr and ".cc:" not in refused.stderr
        assert migration.report("--ca-file", str(server.folder / "vault-ca.pem"))["complete"]
        assert migration.report(VAULT_CACERT=str(server.folder / "vault-ca.pem"))["complete"]


def test_the_token_comes_from_a_file_the_variable_or_the_home_folder(openbao, migration, tmp_path):
    missing = migration.run(VAULT_TOKEN="", HOME=str(tmp_path))
    assert missing.code == 1 and "there is no token" in missing.stderr
    file = tmp_path / ".vault-token"
    file.write_text(openbao.token + "\n")
    assert migration.report(VAULT_TOKEN="", HOME=str(tmp_path))["complete"]
    assert migration.report("--token-file", str(file), VAULT_TOKEN="wrong-canary")["complete"]
    for token, message in (("wrong-canary", "refuses the token"), ("wrong-canary\r\nX: y", "exactly one token")):
        refused = migration.run(VAULT_TOKEN=token, HOME=str(tmp_path))
        assert refused.code == 1 and message in refused.stderr and "canary" not in refused.stderr


@pytest.mark.parametrize(
    ("url", "options", "code", "message"),
    [
        ("http://0.0.0.0:PORT", [], 2, "only for a loopback address"),
        ("https://me:canary@127.0.0.1:PORT", [], 2, "must not contain a user"),
        ("127.0.0.1:PORT", [], 2, "must be a URL"),
        ("", ["--mount", "a=b=c"], 2, "SOURCE=TARGET"),
        ("", ["--mount", "a=c", "--mount", "b=c/"], 2, "c/ is the target of two mounts"),
        ("", ["--token-file", "s.canary"], 1, "--token-file: its file cannot be opened"),
        ("", ["--mount", "absent"], 1, "no mount at absent/"),
        ("", ["--namespace", "absent"], 1, "namespace not found"),
        ("", ["--rsa-encrypt", "transit/absent"], 1, "is not MOUNT/NAME of an RSA key"),
    ],
)
def test_a_wrong_command_line_is_refused_with_its_cause(openbao, migration, url, options, code, message):
    result = migration.run(*options, url=url.replace("PORT", openbao.url.rpartition(":")[2]))
    assert result.code == code and message in result.stderr and "canary" not in result.stderr


def test_keys_are_wrapped_only_to_a_key_for_imports(source, vault, migration):
    source.key("orders")
    vault.site.claviger(f"key create {vault.scope}/open --algorithm rsa-2048 --purpose encrypt")
    refused = migration.run("--wrapping-key", f"{vault.scope}/open")
    assert refused.code == 1 and "its purpose is encrypt, not import" in refused.stderr
    vault.site.claviger(f"key create {vault.scope}/inbound --algorithm rsa-2048 --purpose import")
    assert total(migration.report("--wrapping-key", f"{vault.scope}/inbound"), "moved") == 1
