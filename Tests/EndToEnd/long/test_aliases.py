"""Aliases: second names for keys."""

import json
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

import pytest
from grpc_calls import grpc, issue_identity, search
from restore_site import RestoreSite

from local_federation import ROOT, Federation, Plugin, wait_for
from local_federation.federation import TRUST_DOMAIN
from local_federation.waiting import PATIENCE_SECONDS


@dataclass
class Site:
    """A tenant with the keys `old` and `new`, and the alias `current` of `old`. In a line, @ stands for the tenant."""

    federation: Federation
    tenant: str

    def words(self, line: str) -> list[str]:
        return line.replace("@", self.tenant).split()

    def run(self, line: str, stdin: bytes = b"") -> bytes:
        return self.federation.claviger(*self.words(line), stdin=stdin).stdout

    def json(self, line: str) -> Any:
        return self.federation.json(*self.words(line))

    def warnings(self, line: str) -> str:
        return self.federation.claviger(*self.words(line)).stderr

    def refusal(self, line: str, stdin: bytes = b"") -> str:
        result = self.federation.claviger(*self.words(line), stdin=stdin, check=False)
        assert result.code == 1, result
        return result.stderr

    def aliases(self, options: str = "") -> dict[str, str]:
        rows = self.json(f"alias list @ {options}")
        return {row["name"].rpartition("/")[2]: row["key"].rpartition("/")[2] for row in rows}

    def principal(self, name: str) -> str:
        return f"spiffe://{TRUST_DOMAIN}/workload/{name}-{self.tenant.partition('/')[2]}"

    def caller(self, name: str, actions: list[str], keys: list[str]) -> str:
        """Returns the option of an identity that has the actions on these names only."""
        tenant = self.tenant.partition("/")[2]
        statement = {"effect": "allow", "principals": [self.principal(name)], "actions": actions}
        statements = [{**statement, "id": key, "keys": {"tenant": tenant, "name": key}} for key in keys]
        file = self.federation.folder / f"{name}-{tenant}.json"
        file.write_text(json.dumps({"statements": statements}))
        self.run(f"policy put eu {name}-{tenant} {file}")
        return f"--identity {issue_identity(self.federation, self.principal(name))}"

    def records(self, action: str, count: int = 1) -> list[dict[str, Any]]:
        """Waits for at least so many records of the tenant with this action."""

        def find() -> list[dict[str, Any]]:
            return search(self.federation, "eu", "--tenant", self.tenant.partition("/")[2], "--action", action)

        wait_for(f"{count} records of {action}", lambda: len(find()) >= count)
        return find()


@pytest.fixture
def site(shared_federation: Federation, tenant: str) -> Site:
    site = Site(shared_federation, tenant)
    site.run("key create @/old")
    site.run("key create @/new")
    site.run("alias set @/current @/old")
    return site


def test_an_alias_follows_its_latest_key_and_old_ciphertexts_still_open(site: Site) -> None:
    first = site.run("encrypt @/current", b"one")
    assert site.run("decrypt @/current", first) == site.run("decrypt @/old", first) == b"one"

    site.run("alias set @/current @/new")

    assert site.json("key show @/current")["name"] == f"{site.tenant}/new"
    assert site.run("decrypt", first) == b"one"
    wait_for(
        "every holder has the change",
        lambda: site.federation.claviger(*site.words("decrypt @/current"), stdin=first, check=False).code == 1,
    )
    assert site.aliases() == {"current": "new"}
    site.run("alias remove @/current")
    assert site.aliases() == {}
    assert "keyNotFound" in site.refusal("key show @/current")
    assert "keyNotFound" in site.refusal("alias remove @/current")
    assert site.json("key show @/new")["enabled"]


def test_commands_that_name_a_key_accept_an_alias(site: Site) -> None:
    for line in ["key rotate", "key usage", "key disable", "key enable", "key auto-rotate", "grant list"]:
        site.run(f"{line} @/current")
    site.run("key tag @/current tier=gold")
    site.run(f"grant create @/current --principal {site.principal('app')} --action encrypt --until 2028-01-01")
    site.run("limit set eu key @/current --rate 1000")
    site.run("key create @/signer --algorithm ed25519")
    site.run("alias set @/release @/signer")

    key = site.json("key show @/old")
    assert len(key["versions"]) == 2 and key["tags"] == {"tier": "gold"}
    assert len(site.json("grant list @/old")) == 1
    assert f"{site.tenant}/old" in [limit["name"] for limit in site.json("limit list eu")]
    site.run("limit remove eu key @/current")
    assert site.run("key public @/release") == site.run("key public @/signer")
    assert site.run("sign @/release", b"text") == site.run("sign @/signer", b"text")
    assert site.run("decrypt @/current", site.run("encrypt @/current --stream", b"long")) == b"long"
    assert site.aliases("--key @/old") == {"current": "old"}


def test_an_alias_has_a_name_of_its_own_and_stays_in_its_tenant(site: Site) -> None:
    assert "alreadyExists" in site.refusal("alias set @/new @/old")
    assert "alreadyExists" in site.refusal("key create @/current")
    names = site.federation.folder / "names.txt"
    names.write_text(f"{site.tenant}/current\n")
    site.refusal(f"key create --file {names}")
    assert "keyNotFound" in site.refusal("alias set @/other @/missing")
    assert "tenant of its key" in site.refusal("alias set eu/elsewhere/other @/old")
    assert "tenant of its key" in site.refusal("alias set @/other us/elsewhere/old")
    site.run("alias remove @/current")
    site.run("key create @/current")


def test_a_generation_guards_a_change_and_never_repeats(site: Site) -> None:
    (first,) = site.json("alias list @")
    assert "alreadyExists" in site.refusal("alias set @/current @/new --generation 0")
    second = site.json(f"alias set @/current @/new --generation {first['generation']}")
    assert second["created"] == first["created"]
    assert "generationConflict" in site.refusal(f"alias remove @/current --generation {first['generation']}")
    site.run(f"alias remove @/current --generation {second['generation']}")
    assert site.json("alias set @/current @/old --generation 0")["generation"] > second["generation"]


def test_an_alias_gives_no_right_and_a_refusal_reveals_nothing(site: Site) -> None:
    stranger = site.caller("stranger", ["use", "manage", "read"], ["new"])
    by_name = site.caller("by-name", ["use", "manage", "read"], ["current", "unknown"])
    by_key = site.caller("by-key", ["encrypt", "listKeys"], ["old"])

    for caller in [stranger, by_name]:
        for line in ["encrypt", "key show", "key disable"]:
            unknown = site.refusal(f"{line} @/unknown {caller}", b"x")
            assert site.refusal(f"{line} @/current {caller}", b"x") == unknown.replace("/unknown", "/current")
    site.run(f"encrypt @/current {by_key}", b"x")
    assert site.aliases(by_key) == {"current": "old"}
    assert site.aliases(by_name) == {}

    explained = site.run(f"policy explain @/current --principal {site.principal('by-key')} --action encrypt").decode()
    assert f"stands for the key {site.tenant}/old" in explained and "allowed" in explained
    denials = [record for record in site.records("encrypt", 5) if record["effect"] == "through alias current"]
    assert {(record["keyName"], record["decision"]) for record in denials} == {("old", "deny"), ("old", "allow")}


def test_pointing_an_alias_elsewhere_requires_the_right_on_both_keys(site: Site) -> None:
    names = ["current", "old", "new"]
    others = ["use", "createKey", "rotateKey", "disableKey"]
    assert "permissionDenied" in site.refusal(f"alias set @/current @/new {site.caller('user', others, names)}")
    for lacking in names:
        caller = site.caller(f"no-{lacking}", ["tagKey"], [name for name in names if name != lacking])
        refusal = site.refusal(f"alias set @/current @/new {caller}")
        assert "permissionDenied" in refusal and "/old" not in refusal
        if lacking != "new":
            code = "permissionDenied" if lacking == "current" else "keyNotFound"
            assert code in site.refusal(f"alias remove @/current {caller}")
    assert site.aliases() == {"current": "old"}

    site.run(f"alias set @/current @/new {site.caller('keeper', ['tagKey'], names)}")

    old = site.json("key show @/old")["id"]
    wait_for(
        "the change has its record",
        lambda: any(
            record["keyName"] == "new" and f"alias current moved here from the key with id {old}" in record["effect"]
            for record in site.records("tagKey")
        ),
    )


def test_a_generation_of_a_key_requires_its_own_name(site: Site) -> None:
    site.run("alias set @/current @/new")
    before = site.json("key show @/new")
    changes = ["compromise", "deactivate", "schedule-destroy", "disable", "enable", "rotate"]
    others = ["tag @/current a=b", "floor @/current --version 1"]
    for line in [f"{change} @/current" for change in changes] + others:
        refusal = site.refusal(f"key {line} --generation {before['generation']}")
        assert "invalidRequest" in refusal and f"{site.tenant}/new" in refusal
    assert site.json("key show @/new") == before
    stranger = site.caller("stranger", ["manage"], ["current"])
    assert "/new" not in site.refusal(f"key disable @/current --generation 1 {stranger}")
    site.run(f"key disable @/new --generation {before['generation']}")


def test_commands_print_what_they_changed(site: Site) -> None:
    old = f"{site.tenant}/old"
    grant = site.run(f"grant create @/current --principal {site.principal('app')} --action encrypt --until 2028-01-01")
    assert grant.decode().startswith(old)
    assert site.json(f"grant revoke @/current {grant.split()[2].decode()}")["key"] == old
    assert site.run("key auto-rotate @/current").decode().startswith(old)

    site.run("limit set eu key @/early --rate 500")
    site.run("alias set @/early @/old")
    assert site.json("limit set eu key @/early --rate 1000")["name"] == old
    marked = [line for line in site.run("limit list eu").decode().splitlines() if "no effect" in line]
    assert len(marked) == 1 and f"{site.tenant}/early" in marked[0]
    assert f"{site.tenant}/early: removed" in site.run("limit remove eu key @/early").decode()
    assert f"{old}: removed" in site.run("limit remove eu key @/early").decode()


def test_setting_an_alias_names_the_earlier_key_and_warns_of_an_unfit_one(site: Site) -> None:
    assert site.json("alias set @/current @/new")["earlierKey"] == f"{site.tenant}/old"
    assert site.warnings("alias set @/current @/old") == ""
    site.run("key disable @/new")
    assert "is disabled" in site.warnings("alias set @/current @/new")
    site.run("key create @/signer --algorithm ed25519")
    assert "algorithm ed25519" in site.warnings("alias set @/current @/signer")


def test_both_keys_have_a_record_of_a_move_and_a_repetition_changes_nothing(site: Site) -> None:
    (before,) = site.json("alias list @")
    assert site.json("alias set @/current @/old") == before
    site.run("alias set @/current @/new")

    def moves() -> dict[str, str]:
        return {row["keyName"]: row["effect"] for row in site.records("tagKey") if "moved" in row["effect"]}

    wait_for("both keys have a record", lambda: len(moves()) == 2)
    assert moves()["old"] == "alias current moved to another key"


def test_a_right_on_the_name_alone_does_not_reveal_the_alias(site: Site) -> None:
    caller = site.caller("by-name", ["tagKey"], ["current", "unknown", "new"])
    for line in ["alias remove @/NAME", "alias set @/NAME @/new --generation 7"]:
        unknown = site.refusal(f"{line.replace('NAME', 'unknown')} {caller}")
        assert site.refusal(f"{line.replace('NAME', 'current')} {caller}") == unknown.replace("/unknown", "/current")


def test_explain_also_decides_for_the_name_of_the_alias(site: Site) -> None:
    site.caller("by-key", ["tagKey"], ["old"])
    site.caller("by-both", ["tagKey"], ["old", "current"])
    for name, is_refused in [("by-key", True), ("by-both", False)]:
        words = site.words(f"policy explain @/current --principal {site.principal(name)} --action tagKey")
        assert ("not on the alias's name" in site.federation.claviger(*words, check=False).text) == is_refused


def test_mistakes_are_named(site: Site) -> None:
    assert "is a key, not an alias" in site.refusal("alias remove @/old")
    for line, text in [
        ("alias remove @/current --generation 0", "at least 1"),
        ("alias set alias/foo @/old", "three parts"),
        ("alias set @/ @/old", "three parts"),
        ("alias set @/other 0123456789abcdef0123456789abcdef", "three parts"),
    ]:
        result = site.federation.claviger(*site.words(line), check=False)
        assert result.code == 2 and text in result.stderr


def test_a_partial_restore_names_the_aliases_that_need_attention(federation: Federation) -> None:
    site = RestoreSite(federation)
    site.create("orders")
    early = site.back_up()
    site.create("late")
    site.claviger("alias set eu/acme/pointer eu/acme/late")
    late = site.back_up()
    site.lose_everything()
    site.insist(f"{site.release()} --backup {early} --yes")
    site.insist("alias set eu/acme/late eu/acme/orders")
    site.claviger("alias set eu/acme/other eu/acme/orders")
    restore = f"{site.release()} --backup {late} --yes"

    assert "is an alias of eu/acme/orders" in site.refusal(f"{restore} --key eu/acme/other")
    assert "`claviger alias remove eu/acme/late`" in site.refusal(f"{restore} --key eu/acme/late")
    assert "keys were not restored: eu/acme/pointer" in site.claviger(f"{restore} --tenant acme").stderr

    site.claviger("alias remove eu/acme/late")
    site.claviger(f"{restore} --key eu/acme/late")
    site.expect_opens("late", "eu/acme/pointer")


def call_plugin(plugin: Plugin, method: str, **fields: Any) -> Any:
    sys.path.append(str(ROOT / "Sources/Agents/KubernetesKMS/Protos"))
    messages, services = grpc.protos_and_services("kmsv2.proto")
    with grpc.insecure_channel(f"unix:{plugin.socket}") as channel:
        call = getattr(services.KeyManagementServiceStub(channel), method)
        return call(getattr(messages, f"{method}Request")(uid="u", **fields), timeout=PATIENCE_SECONDS)


def test_the_plugin_moves_to_the_new_key_at_its_restart_and_reads_what_both_keys_wrapped(site: Site) -> None:
    plugin = site.federation.start_plugin(f"{site.tenant}/current")
    first = call_plugin(plugin, "Encrypt", plaintext=b"seed")
    (logged,) = [line for line in plugin.server.log.read_text().splitlines() if "alias resolved" in line]
    assert f"{site.tenant}/current" in logged and f"{site.tenant}/old" in logged
    site.run("alias set @/current @/new")
    assert call_plugin(plugin, "Encrypt", plaintext=b"seed").key_id == first.key_id

    plugin.kill()
    plugin.start()

    second = call_plugin(plugin, "Encrypt", plaintext=b"seed")
    assert second.key_id != first.key_id
    for wrapped in [first, second]:
        assert call_plugin(plugin, "Decrypt", ciphertext=wrapped.ciphertext, key_id=wrapped.key_id).plaintext == b"seed"


def test_aliases_return_with_their_tenant_and_with_their_placement(federation: Federation) -> None:
    site = RestoreSite(federation)
    site.create("orders", "invoices")
    for name in ["kept", "lost", "taken", "removed"]:
        site.claviger(f"alias set eu/acme/{name} eu/acme/orders")
    site.claviger(
        f"grant create eu/acme/orders --principal spiffe://{TRUST_DOMAIN}/x --action encrypt --until 2028-01-01"
    )
    site.back_up()
    site.claviger("alias set eu/acme/kept eu/acme/invoices")
    for name in ["lost", "taken", "removed"]:
        site.claviger(f"alias remove eu/acme/{name}")
    site.claviger("key create eu/acme/taken")

    result = site.json("restore eu --from vault/backups --tenant acme --yes")

    added = {row["name"]: row["added"] for row in result["resources"]}
    assert added == {"acme/lost": True, "acme/removed": True, "acme/taken": False}
    assert [row["key"].rpartition("/")[2] for row in site.json("alias list eu")] == ["invoices", "orders", "orders"]

    site.back_up()
    site.claviger("alias remove eu/acme/removed")
    (grant,) = site.json("grant list eu/acme/lost")
    site.claviger(f"grant revoke eu/acme/lost {grant['id']}")
    files = site.export("revokeGrant")
    site.lose_everything()
    site.insist(f"{site.release()} --redo {files} --yes")

    assert [row["name"] for row in site.json("alias list eu")] == ["eu/acme/kept", "eu/acme/lost"]
    assert site.json("grant list eu/acme/orders") == []
    site.expect_opens("orders", "eu/acme/lost")


def test_moves_at_the_same_time_each_name_the_key_that_they_replaced(site: Site) -> None:
    keys = [f"{site.tenant}/k{number}" for number in range(6)]
    for key in keys:
        site.run(f"key create {key}")
    with ThreadPoolExecutor(len(keys)) as pool:
        moves = sorted(
            pool.map(lambda key: site.json(f"alias set @/current {key}"), keys), key=lambda row: row["generation"]
        )
    assert [row["earlierKey"] for row in moves] == [f"{site.tenant}/old"] + [row["key"] for row in moves[:-1]]
