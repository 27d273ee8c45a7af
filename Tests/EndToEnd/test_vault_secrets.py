"""Secrets with versions, through hvac, plain HTTP, gRPC and the command line."""

import base64
import json
import os
import secrets
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import hvac.exceptions
import pytest
from aws_site import HOLDERS
from grpc_calls import Connection, issue_identity, search
from test_terminal_text import CONTROLS, assert_plain, on_terminal
from vault_site import Caller

from local_federation import wait_for
from local_federation.federation import TRUST_DOMAIN

MERGE = {"Content-Type": "application/merge-patch+json"}
MISMATCH = "check-and-set parameter did not match the current version"
LARGEST = (1 << 20) + (1 << 10)


def put(caller: Caller, path, data, cas=None, **options):
    body = {"data": data, "options": {} if cas is None else {"cas": cas}}
    return caller.post(f"secret/data/{path}", body, **options)


def patch(caller: Caller, path, data, **options):
    return caller.request("PATCH", f"secret/data/{path}", {"data": data}, headers=MERGE | options.get("headers", {}))


def value(caller: Caller, path, version=0):
    return caller.get(f"secret/data/{path}?version={version}").data["data"]


def states(caller: Caller, path):
    versions = caller.get(f"secret/metadata/{path}").data["versions"]
    return {
        int(number): "destroyed" if facts["destroyed"] else "deleted" if facts["deletion_time"] else "readable"
        for number, facts in versions.items()
    }


def at_all_nodes(caller: Caller, count, call):
    with ThreadPoolExecutor(count) as pool:
        return list(pool.map(lambda number: call(caller.at(HOLDERS[number % 3]), number), range(count)))


def test_hvac_takes_a_secret_through_its_life(vault):
    kv = vault.hvac.secrets.kv.v2
    first = {"text": 'ж\n"', "big": 2**70, "none": None, "map": {"a": [1.5], "b": 2}}
    assert kv.create_or_update_secret("shop/db", first, cas=0)["data"]["version"] == 1
    assert patch(vault, "shop/db", {"big": None, "map": {"b": None, "c": {"d": None}}}).data["version"] == 2
    assert value(vault, "shop/db", 1) == first
    assert value(vault, "shop/db") == {"text": 'ж\n"', "none": None, "map": {"a": [1.5], "c": {}}}
    assert vault.get("secret/subkeys/shop/db").data["subkeys"]["map"] == {"a": None, "c": None}
    assert vault.get("secret/subkeys/shop/db?depth=1").data["subkeys"]["map"] is None

    kv.delete_latest_version_of_secret("shop/db")
    hidden = kv.read_secret_version("shop/db", raise_on_deleted_version=False)["data"]
    assert hidden["data"] is None and hidden["metadata"]["deletion_time"]
    assert patch(vault, "shop/db", {}).status == 404
    kv.destroy_secret_versions("shop/db", [1, 9])
    kv.undelete_secret_versions("shop/db", [1, 2])
    assert states(vault, "shop/db") == {1: "destroyed", 2: "readable"}
    with pytest.raises(hvac.exceptions.InvalidRequest, match=MISMATCH):
        kv.create_or_update_secret("shop/db", {}, cas=1)

    kv.delete_metadata_and_all_versions("shop/db")
    assert vault.get("secret/metadata/shop/db").refused(404) == ""
    assert put(vault, "shop/db", {}, cas=0).data["version"] == 1


def test_the_settings_of_mount_and_secret_combine(vault):
    vault.post("secret/config", {"max_versions": 3, "delete_version_after": "1h"}).ok()
    vault.post("secret/metadata/a", {"max_versions": 2, "delete_version_after": "2h"}).ok()
    assert vault.get("secret/data/a").status == 404
    written = [put(vault, "a", {"n": number}).data for number in range(5)][-1]
    assert list(states(vault, "a")) == [3, 4, 5]
    assert int(written["deletion_time"][11:13]) == (int(written["created_time"][11:13]) + 1) % 24

    vault.post("secret/metadata/a", {"delete_version_after": "1s"}).ok()
    put(vault, "a", {}).ok()
    wait_for("the version is deleted", lambda: vault.get("secret/data/a").status == 404)
    vault.post("secret/config", {"cas_required": True}).ok()
    put(vault, "b", {}).refused(400, "check-and-set parameter required for this call")
    assert vault.get("secret/config").data == {
        "max_versions": 3,
        "cas_required": True,
        "delete_version_after": "1h0m0s",
    }


def test_the_largest_path_metadata_and_value_fit_together_and_more_is_refused(vault):
    path = "p" * (512 - len("secret/"))
    metadata = {f"{number:0128}": "v" * 512 for number in range(64)}
    largest = {"v": "x" * (LARGEST - len('{"v":""}'))}
    vault.post(f"secret/metadata/{path}", {"custom_metadata": metadata, "max_versions": 1000}).ok()
    assert put(vault, path, largest).data["custom_metadata"] == metadata
    assert value(vault.at(HOLDERS[1]), path, 1) == largest

    put(vault, f"{path}p", {}).refused(400, "512 bytes")
    put(vault, "a", {"vv": largest["v"]}).refused(400, str(LARGEST))
    patch(vault, path, {"w": ""}).refused(400, str(LARGEST))
    more = vault.request("PATCH", f"secret/metadata/{path}", {"custom_metadata": {"a": "b"}}, headers=MERGE)
    more.refused(400, "custom_metadata validation failed")
    for settings in ({"max_versions": 1001}, {"max_versions": -1}, {"delete_version_after": "1000000h"}):
        vault.post("secret/metadata/a", settings).refused(400)
    put(vault, "a", {}, cas=-1).refused(400, "cas")
    vault.post("secret/data/a", {"data": ["canary"]}).refused(400, "data must be an object")
    assert vault.get("secret/metadata/a").status == 404


def test_names_that_unicode_calls_equal_are_different_secrets(vault):
    for path in ("%C3%A4", "a%CC%88"):
        assert put(vault, path, {"path": path}).data["version"] == 1
    assert vault.request("LIST", "secret/metadata").data["keys"] == ["a\u0308", "\u00e4"]
    assert value(vault, "%C3%A4") == {"path": "%C3%A4"}


def test_many_writers_of_one_path_get_a_version_each(vault):
    vault.post("secret/metadata/hot", {"max_versions": 100}).ok()
    numbers = at_all_nodes(vault, 30, lambda caller, n: put(caller, "hot", {"n": n}).data["version"])
    assert sorted(numbers) == list(range(1, 31))
    assert [value(vault, "hot", number)["n"] for number in numbers] == list(range(30))

    statuses = at_all_nodes(vault, 9, lambda caller, _: put(caller, "hot", {}, cas=30).status)
    assert sorted(statuses) == [200] + [400] * 8
    at_all_nodes(vault, 9, lambda caller, n: patch(caller, "hot", {f"field-{n}": n}).ok())
    assert value(vault, "hot", 40) == {f"field-{n}": n for n in range(9)}


@pytest.mark.parametrize("size", [10, 100_000])
def test_attempts_with_one_idempotency_key_make_one_version_and_get_its_answer(vault, size):
    once = {"headers": {"Idempotency-Key": "once"}}
    data = {"v": "x" * size}
    answers = at_all_nodes(vault, 6, lambda caller, _: put(caller, "a", data, cas=0, **once).data)
    assert answers == [answers[0]] * 6
    patched = patch(vault, "a", {"w": 1}, **once).data
    vault.delete("secret/metadata/a", **once).ok()

    assert put(vault.at(HOLDERS[2]), "a", data, cas=0, **once).data == answers[0]
    assert patch(vault.at(HOLDERS[1]), "a", {"w": 1}, **once).data == patched
    assert put(vault, "a", {}).data["version"] == 1
    vault.delete("secret/metadata/a", **once).ok()
    assert states(vault, "a") == {1: "readable"}


def test_creating_and_updating_are_rights_of_their_own(vault):
    creator = vault.user("creator", ["createSecret"])
    updater = vault.user("updater", ["updateSecret"])
    once = {"headers": {"Idempotency-Key": "once"}}
    put(updater, "a", {}).refused(403, "createSecret")
    first = put(creator, "a", {}, **once).data
    assert put(creator, "a", {}, **once).data == first
    put(creator, "a", {}).refused(403, "updateSecret")
    assert put(updater, "a", {}).data["version"] == 2
    updater.get("secret/data/a").refused(403)


def test_a_forbid_of_destruction_also_keeps_max_versions_up(vault):
    keeper = vault.user("keeper", ["secrets"])
    statement = {"effect": "forbid", "principals": [keeper.principal], "actions": ["destroySecret"]}
    vault.site.put_policy([statement | {"secrets": {"tenant": vault.tenant, "path": "secret/kept/*"}}])
    keeper.post("secret/metadata/kept/a", {"max_versions": 20}).ok()
    for path, number in (("metadata/kept/a", 19), ("metadata/kept/a", 0), ("metadata/kept/b", 9), ("config", 9)):
        keeper.post(f"secret/{path}", {"max_versions": number}).refused(403, "max_versions")
    keeper.post("secret/metadata/other", {"max_versions": 1}).ok()
    keeper.delete("secret/metadata/kept/a").refused(403)


def test_a_list_shows_what_its_caller_may_list(vault):
    for path in ("a", "a.b", "a/x", "a/y", "a0", "shop/bank/key", "shop/db", "shop/web/key", "shop/web/tls"):
        put(vault, path, {}).ok()
    assert vault.request("LIST", "secret/metadata/").data["keys"] == ["a", "a.b", "a/", "a0", "shop/"]
    assert vault.get("secret/metadata?list=true&after=a/&limit=1").data["keys"] == ["a0"]
    web = vault.user("web")
    web.allow(["listSecrets"], secrets={"tenant": vault.tenant, "path": "secret/shop/web/t*"})
    for folder, names in (("", ["shop/"]), ("shop", ["web/"]), ("shop/web", ["tls"])):
        assert web.request("LIST", f"secret/metadata/{folder}").data["keys"] == names
    web.request("LIST", "secret/metadata/a").refused(403)


def test_rate_limits_count_secrets(vault):
    put(vault, "a", {}).ok()
    vault.site.claviger(f"limit set eu tenant {vault.tenant} --rate 1 --burst 1")
    wait_for("a read is refused", lambda: vault.get("secret/data/a").status == 429)
    wait_for("a write is refused", lambda: put(vault, "a", {}).status == 429)


def test_audit_records_name_path_and_version_and_no_value(vault):
    canary = secrets.token_hex(16)
    for _ in range(2):
        put(vault, "shop/db", {canary: canary}).ok()
    value(vault, "shop/db", 1)
    vault.delete("secret/data/shop/db").ok()
    expected = {("createSecret", 1), ("updateSecret", 2), ("readSecret", 1), ("deleteSecret", 2)}

    def records():
        found = search(vault.site.federation, "eu", "--tenant", vault.tenant, "--secret", "secret/shop/db")
        return found if {(row["action"], row["keyVersion"]) for row in found} == expected else None

    assert canary not in json.dumps(wait_for("each call has its record", records))


def test_the_command_line_puts_gets_and_rolls_back(vault):
    site = vault.site
    name = f"{vault.scope}/secret/shop/db"
    keystore = os.urandom(786_000)
    (site.folder / "keystore").write_bytes(keystore)
    (site.folder / "fields.json").write_text('{\r\n "port": 5432\r\n}', encoding="utf-16")
    site.claviger(rf"secret put {name} user=\@shop password=- --file fields.json --cas 0", stdin=b"a=b\r\n")
    assert value(vault, "shop/db", 1) == {"port": 5432, "user": "@shop", "password": "a=b\r\n"}
    site.claviger(f"secret put {name} keystore=@keystore --base64 --patch --remove port")
    assert site.claviger(f"secret get {name} --field keystore --base64").stdout == keystore
    assert base64.b64decode(value(vault, "shop/db", 2)["keystore"]) == keystore

    assert site.json(f"secret rollback {name} --version 1")["version"] == 3
    assert site.json(f"secret get {name} --version 3")["value"] == value(vault, "shop/db", 1)
    assert site.claviger(f"secret get {name} --field password").stdout == b"a=b\r\n"
    site.claviger(f"secret delete {name} --version 1 --version 2")
    site.claviger(f"secret undelete {name} --version 2")
    site.claviger(f"secret configure {name} --max-versions 30 --metadata owner=shop")
    history = site.json(f"secret history {name}")
    assert [version["state"] for version in history["versions"]] == ["deleted", "readable", "readable"]
    assert (history["settings"]["maxVersions"], history["metadata"]) == (30, {"owner": "shop"})
    assert [row["name"] for row in site.json(f"secret list {vault.scope}/secret/ --recursive")] == [name]
    site.claviger(f"secret configure {name} --metadata tier=1")
    assert site.json(f"secret history {name}")["metadata"] == {"owner": "shop", "tier": "1"}
    site.claviger(f"secret configure {name} --clear-metadata --metadata tier=2")
    assert site.json(f"secret history {name}")["metadata"] == {"tier": "2"}


def test_the_command_line_says_which_settings_are_in_force_and_takes_no_option_for_a_field(vault):
    site, mount = vault.site, f"{vault.scope}/team/kv"
    name = f"{mount}/shop/db"
    vault.post("sys/mounts/team/kv", {"type": "kv-v2"}).ok()
    site.claviger(f"secret put {name} keep=1")
    assert site.claviger(f"secret history {name}").stderr == ""
    assert "FIELD stays" in site.claviger(f"secret put {name} --patch --remove keep=1").stderr

    pasted = site.claviger(f"secret put {name} a=1 \N{EM DASH}cas=0", check=False)
    assert pasted.code == 2 and "write '--cas'" in pasted.stderr
    assert site.json(f"secret get {name}")["value"] == {"keep": "1"}

    site.claviger(f"secret configure {mount} --mount --max-versions 2 --cas-required true")
    wait_for(
        "the note names the defaults",
        lambda: "in force: max versions 2, cas required yes" in site.claviger(f"secret history {name}").stderr,
    )
    assert site.json(f"secret history {name}")["settings"]["casRequired"] is False


def test_the_command_line_refuses_mistakes_without_quoting_a_value(vault):
    site = vault.site
    name = f"{vault.scope}/secret/a"
    put(vault, "a", {"a": "b"}).ok()
    (site.folder / "binary").write_bytes(b"canary\xff")
    (site.folder / "fields.env").write_text("\nPASSWORD=canary\n")
    for line, advice in (
        (f"put {name} canary", "FIELD=VALUE"),
        (f"put {name} a=@canary", "write \\@"),
        (f"put {name} a=@binary", "--base64"),
        (f"put {name} --file fields.env", "line 2"),
        (f"put {name} a=canary a=canary", "twice"),
        (f"put {name} a=canary --cas 0", MISMATCH),
        (f"put {vault.scope}/shop/db a=canary", "no mount"),
        (f"get {name} --field b", "it has: a"),
        (f"destroy {name} --version 2 --yes", "no version 2"),
        (f"destroy {name} --all", "--yes"),
        (f"receipt {name}", "no receipt"),
    ):
        result = site.claviger(f"secret {line}", check=False)
        assert result.code != 0 and advice in result.stderr and "canary" not in result.stderr, result.stderr
    assert states(vault, "a") == {1: "readable"}


def test_a_value_stays_text_on_a_terminal(vault):
    put(vault, "a", {"field": CONTROLS, CONTROLS: 1}).ok()
    name = f"{vault.scope}/secret/a"
    assert_plain(vault.site.claviger(f"secret get {name} --version 1").text)
    assert "\x1b" not in on_terminal(vault.site.federation, "secret", "get", name, "--field", "field")
    assert json.loads(vault.site.claviger(f"secret get {name} --raw").stdout) == value(vault, "a")


def test_each_destruction_leaves_a_receipt_that_a_holder_signs(vault):
    site = vault.site
    name = f"{vault.scope}/secret/a"
    for _ in range(4):
        put(vault, "a", {}).ok()
    vault.post("secret/destroy/a", {"versions": [3, 1, 2, 7]}).ok()
    site.claviger(f"secret destroy {name} --all --yes")

    receipts = site.json(f"secret receipt {name}")
    assert [(row["versions"], row["removed"]) for row in receipts] == [("1-3", False), ("1-4", True)]
    assert all(row["unusableSince"] and len(row["holders"]) == 3 for row in receipts)
    assert len(site.json(f"secret receipt {name} --version 4")) == 1
    site.claviger(f"secret receipt {name} --format html --out {vault.tenant}.html")
    (site.folder / "secrets.keys").write_bytes(site.claviger("report public-keys eu").stdout)
    site.claviger(f"report verify {vault.tenant}.html --keys secrets.keys")


def test_an_import_keeps_numbers_and_dates_and_only_values_may_exceed_the_request_limit(vault):
    importer = f"spiffe://{TRUST_DOMAIN}/workload/{vault.tenant}"
    vault.allow(["secrets"], to=importer)
    identity = issue_identity(vault.site.federation, importer)
    name = f"{vault.scope}/secret/moved"
    metadata = {"entries": [{"name": f"{number:0128}", "value": "v" * 512} for number in range(64)]}
    largest = json.dumps({"v": "x" * (1 << 20)}).encode()
    with closing(Connection(vault.site.federation, HOLDERS[0], identity, ("secret_service.proto",))) as node:

        def add(number, after, **fields):
            version = {"number": number, "created_nanos": 1_700_000_000_123_456_789}
            return node.call(
                "ImportSecret", "import", dict(name=name, expected_version=after, version=version, **fields)
            )

        assert add(5, 0, value=largest, custom_metadata=metadata, origin=b"there").outcome == "ok"
        assert add(8, 0, value=b"{}").outcome == "generationConflict"
        assert add(5, 5, value=b"{}").outcome == "invalidRequest"
        assert add(8, 5, value=json.dumps({"v": "x" * 40_000}).encode(), custom_metadata=metadata).outcome == "ok"
        assert "RESOURCE_EXHAUSTED" in node.call("GetSecret", "large", {"name": largest.decode()}).outcome

    assert states(vault, "moved") == {5: "readable", 6: "destroyed", 7: "destroyed", 8: "readable"}
    answer = vault.get("secret/data/moved?version=5").data
    assert answer["data"] == json.loads(largest)
    assert answer["metadata"]["created_time"] == "2023-11-14T22:13:20.123456789Z"
