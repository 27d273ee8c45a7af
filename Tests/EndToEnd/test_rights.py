"""Rights by tenant and key for audit records, reports and limits; explanations; grants of revoked issuers."""

import hashlib
import json
import secrets
from dataclasses import dataclass
from typing import Any

import pytest

from local_federation import Federation, Result, wait_for

DOMAIN = "spiffe://claviger.local"
EVIDENCE = ["readAudit", "createReport", "setLimit", "listLimits", "listGrants"]


@dataclass
class Caller:
    """An identity that always asks the same node, so that it sees what was written through that node."""

    federation: Federation
    uri: str
    options: list[str]

    def run(self, line: str, *, stdin: bytes = b"", check: bool = True) -> Result:
        return self.federation.claviger(*line.split(), *self.options, stdin=stdin, check=check)

    def json(self, line: str) -> Any:
        return json.loads(self.run(f"{line} --output json").stdout)

    def refusal(self, line: str, *, stdin: bytes = b"") -> str:
        result = self.run(line, stdin=stdin, check=False)
        assert result.code == 1, result
        return result.stderr


class Site:
    """Two tenants with a key each, and callers, all under names that no other test uses."""

    def __init__(self, federation: Federation) -> None:
        self.federation = federation
        self.suffix = secrets.token_hex(3)
        self.bank = f"bank{self.suffix}"
        self.acme = f"acme{self.suffix}"
        self.vault = f"eu/{self.bank}/vault"
        self.orders = f"eu/{self.acme}/orders"
        self.pinned = ["--endpoint", next(iter(federation.endpoints().values())), "--only"]
        self.admin = Caller(federation, f"{DOMAIN}/operator/admin", self.pinned)
        own = [statement(self.admin, "allow", ["use", "manage"], tenant=name) for name in (self.bank, self.acme)]
        self.put("keys", own)
        self.admin.run(f"key create {self.vault} --tag tier=gold")
        self.admin.run(f"key create {self.orders}")

    def caller(self, name: str) -> Caller:
        uri = f"{DOMAIN}/workload/{name}-{self.suffix}"
        folder = f"id-{name}-{self.suffix}"
        self.federation.claviger("ca", "issue", "--ca", ".local/ca", "--uri", uri, "--out", folder)
        return Caller(self.federation, uri, [*self.pinned, "--identity", folder])

    def write(self, statements: list[dict[str, Any]]) -> str:
        file = f"policy-{secrets.token_hex(4)}.json"
        numbered = [{"id": f"s{number}", **entry} for number, entry in enumerate(statements)]
        (self.federation.folder / file).write_text(json.dumps({"statements": numbered}), encoding="utf-8")
        return file

    def put(self, name: str, statements: list[dict[str, Any]]) -> Result:
        return self.admin.run(f"policy put eu {name}-{self.suffix} {self.write(statements)}")


def statement(caller: Caller, effect: str, actions: list[str], **keys: Any) -> dict[str, Any]:
    return {"effect": effect, "principals": [caller.uri], "actions": actions, **({"keys": keys} if keys else {})}


@pytest.fixture(scope="module")
def site(shared_federation) -> Site:
    site = Site(shared_federation)
    for key in (site.vault, site.orders):
        site.admin.run(f"limit set eu key {key} --rate 1000")
        site.admin.run(f"grant create {key} --principal {DOMAIN}/workload/till --action encrypt --until 2999-01-01")
    site.admin.run(
        f"policy put eu {site.bank} {site.write([statement(site.admin, 'allow', ['sign'], tenant=site.bank)])}"
    )
    return site


@pytest.fixture(scope="module")
def outsider(site) -> Caller:
    """An auditor of everything but the bank."""
    caller = site.caller("outsider")
    site.put(
        "outsider", [statement(caller, "allow", EVIDENCE), statement(caller, "forbid", EVIDENCE, tenant=site.bank)]
    )
    return caller


@pytest.fixture(scope="module")
def insider(site) -> Caller:
    """The auditor of acme alone."""
    caller = site.caller("insider")
    site.put("insider", [statement(caller, "allow", EVIDENCE, tenant=site.acme)])
    return caller


LISTS = [
    "audit search eu",
    "audit tail eu -n 10000",
    "audit export eu --jurisdiction EU",
    "report keys eu",
    "report access eu",
    "report residency eu",
    "limit list eu",
    "grant list eu",
]


@pytest.mark.parametrize("auditor", ["outsider", "insider"])
def test_a_hidden_tenant_is_in_no_answer_and_each_says_that_it_is_partial(site, auditor, request):
    caller = request.getfixturevalue(auditor)
    for line in LISTS:
        result = caller.run(line)
        assert site.acme in result.text and site.bank not in result.text, line
        assert "partial" in (result.text.splitlines()[0] if line.startswith("report") else result.stderr), line


def test_a_complete_answer_is_not_called_partial(site, insider):
    assert not insider.run(f"audit search eu --tenant {site.acme}").stderr
    assert not site.admin.run("limit list eu").stderr
    assert '"partial"' not in site.admin.run("audit export eu --jurisdiction EU").text
    assert site.admin.json("report keys eu")["partial"] is False


def test_only_an_auditor_of_the_placement_sees_records_of_no_tenant(outsider, insider):
    assert "putPolicy" in outsider.run("audit search eu --action putPolicy").text
    assert not insider.run("audit search eu --action putPolicy").text


def test_asking_for_a_hidden_tenant_is_refused_whether_or_not_it_exists(site, insider):
    for command in ("audit search eu --tenant", "report keys eu --tenant"):
        refusals = {insider.refusal(f"{command} {name}").replace(name, "T") for name in (site.bank, "nobody")}
        assert len(refusals) == 1 and "permissionDenied" in refusals.pop()


def test_a_partial_export_is_neither_proven_nor_called_damaged(site, outsider):
    folder = site.federation.folder
    (folder / "heads.json").write_bytes(site.admin.run("audit heads eu --fresh").stdout)
    (folder / "keys.json").write_bytes(site.federation.claviger("audit", "keys", "eu").stdout)
    (folder / "partial.jsonl").write_bytes(outsider.run("audit export eu --jurisdiction EU").stdout)
    offline = "audit verify --file partial.jsonl --keys keys.json --heads heads.json"
    for result in (site.admin.run(offline, check=False), outsider.run("audit verify eu", check=False)):
        assert result.code == 1 and not result.text
        assert "partial" in result.stderr and "nothing was examined" in result.stderr


def test_a_limit_needs_the_right_for_all_that_it_covers(site, outsider):
    covering = [f"tenant {site.bank}", f"key {site.vault}", "tenant --default", f"principal {DOMAIN}/workload/till"]
    for limit in covering:
        assert "permissionDenied" in outsider.refusal(f"limit set eu {limit} --rate 1")
    assert "permissionDenied" in outsider.refusal(f"limit remove eu key {site.vault}")
    outsider.run(f"limit set eu tenant {site.acme} --rate 1000")


def test_explain_takes_a_placement_a_tenant_and_a_key_that_does_not_exist(site, outsider):
    def explain(name: str, action: str) -> tuple[bool, bool]:
        answer = site.admin.json(f"policy explain {name} --principal {outsider.uri} --action {action}")
        return answer["allowed"], answer["partial"]

    assert explain("eu", "readAudit") == (True, True)
    assert explain("eu", "setLimit") == (False, False)
    assert explain(f"eu/{site.acme}", "readAudit") == (True, False)
    assert explain(f"eu/{site.bank}/none", "readAudit") == (False, False)
    assert "one key" in site.admin.refusal(f"policy explain eu --principal {outsider.uri} --action encrypt")


def test_explain_says_which_statements_count_for_some_keys(site, outsider, insider):
    for caller, line in [
        (insider, f"insider-{site.suffix}/s0 (allow) applies to some of the keys"),
        (outsider, f"outsider-{site.suffix}/s1 (forbid) applies to some of the keys"),
    ]:
        assert line in site.admin.run(f"policy explain eu --principal {caller.uri} --action readAudit").text


def test_explain_takes_the_tags_of_a_new_key(site):
    maker = site.caller("tagger")
    site.put("tagger", [statement(maker, "allow", ["createKey"], tags={"team": "a"})])
    question = f"policy explain eu/{site.acme}/new --principal {maker.uri} --action createKey"
    assert not site.admin.json(question)["allowed"]
    assert site.admin.json(f"{question} --tag team=a")["allowed"]


def test_put_warns_of_a_named_action_that_a_statement_cannot_affect_and_strict_refuses_it(site):
    nobody = Caller(site.federation, f"{DOMAIN}/workload/nobody", [])
    named = site.write([statement(nobody, "forbid", ["createBackup", "decrypt"], tenant=site.bank)])
    group = site.write([statement(nobody, "forbid", ["admin"], tenant=site.bank)])
    name = f"doubtful-{site.suffix}"
    assert "no effect on createBackup:" in site.admin.refusal(f"policy put eu {name} {named} --strict")
    assert "never applies" in site.admin.refusal(f"federation policy put {name} {named} --strict")
    assert name not in site.admin.run("policy get eu").text + site.admin.run("federation policy get").text
    assert "warning" in site.admin.run(f"policy put eu {name} {named}").stderr
    assert not site.admin.run(f"policy put eu {name} {group} --strict").stderr


def test_a_refusal_names_what_was_asked_and_nothing_else(site):
    stranger = site.caller("stranger")
    said = stranger.refusal(f"key describe {site.vault}")
    assert f"policy explain {site.vault} --principal {stranger.uri} --action describeKey" in said
    assert said.replace("vault", "other") == stranger.refusal(f"key describe eu/{site.bank}/other")
    ciphertext = site.admin.run(f"encrypt {site.vault}", stdin=b"secret").stdout
    said = stranger.refusal("decrypt", stdin=ciphertext)
    assert stranger.uri in said and "decrypt" in said and "policy explain" in said
    assert site.bank not in said and "vault" not in said


def test_revoking_an_issuer_stops_its_delegated_grants_and_every_form_names_them(site):
    maker = site.caller("maker")
    friend = site.caller("friend")
    site.put("maker", [statement(maker, "allow", ["decrypt", "createGrant"], tenant=site.acme)])
    ciphertext = site.admin.run(f"encrypt {site.orders}", stdin=b"secret").stdout
    grant = maker.json(f"grant create {site.orders} --principal {friend.uri} --action decrypt --until 2999-01-01")["id"]

    by_certificate = site.admin.json(f"ca revoke --cert {maker.options[-1]}/cert.pem")
    assert [(row["id"], row["status"]) for row in by_certificate["grants"]] == [(grant, "active")]
    assert grant in [row["id"] for row in site.admin.json(f"ca revoke --key {by_certificate['subject']}")["grants"]]
    friend.run("decrypt", stdin=ciphertext)

    said = site.admin.run(f"ca revoke --uri {maker.uri}").text
    assert grant in said and "inactive: issuer revoked" in said
    assert "permissionDenied" in friend.refusal("decrypt", stdin=ciphertext)
    assert "inactive: issuer revoked" in site.admin.run(f"grant list {site.orders}").text
    assert "inactive: issuer revoked" in site.admin.run(f"report access eu --tenant {site.acme} --format json").text

    assert grant in site.admin.run(f"ca unrevoke --uri {maker.uri}").text
    friend.run("decrypt", stdin=ciphertext)
    site.admin.run(f"ca unrevoke --key {by_certificate['subject']}")


def test_a_grant_of_an_administrator_outlives_it_and_a_revoker_without_rights_is_told_so(site):
    deputy = site.caller("deputy")
    guard = site.caller("guard")
    site.put("deputy", [statement(deputy, "allow", ["putPolicy", "createGrant"])])
    document = site.write([statement(guard, "allow", ["manageNodes"])])
    site.admin.run(f"federation policy put guard-{site.suffix} {document}")
    deputy.run(f"grant create {site.orders} --principal {guard.uri} --action encrypt --until 2999-01-01")

    result = guard.run(f"ca revoke --uri {deputy.uri}")
    assert "were not listed" in result.stderr and f"grant list eu --issuer {deputy.uri}" in result.stderr
    assert "active: outlives its revoked issuer" in site.admin.run(f"grant list eu --issuer {deputy.uri}").text
    guard.run(f"encrypt {site.orders}", stdin=b"x")
    site.admin.run(f"ca unrevoke --uri {deputy.uri}")
    site.admin.run(f"federation policy delete guard-{site.suffix}")


def test_the_record_on_a_wrapping_key_does_not_name_a_hidden_key(site, outsider):
    wrapping = f"eu/{site.acme}/wrap"
    site.admin.run(f"key create {wrapping} --algorithm ml-kem-768 --purpose import")
    (site.federation.folder / "material").write_bytes(secrets.token_bytes(32))
    site.admin.run(f"key import eu/{site.bank}/brought --wrapping-key {wrapping} --material material")
    search = f"audit search eu --tenant {site.acme} --action importKey"
    assert site.bank in site.admin.run(search).text
    assert site.bank not in outsider.run(search).text


def test_the_text_of_a_policy_is_not_shown_to_a_caller_with_a_hidden_tenant(site, outsider):
    file = site.write([statement(site.admin, "allow", ["verify"], tenant=site.bank)])
    site.admin.run(f"policy put eu text-{site.suffix} {file}")
    line = f"audit policy eu --sha256 {hashlib.sha256((site.federation.folder / file).read_bytes()).hexdigest()}"

    assert site.bank in wait_for("the text is on record", lambda: site.admin.run(line, check=False).text)
    refused = outsider.run(line, check=False)
    assert refused.code == 1
    assert site.bank not in refused.text + refused.stderr


def test_a_group_that_a_statement_cannot_affect_at_all_is_warned_of_and_stored(site):
    caller = site.caller("grouped")
    idle = statement(caller, "forbid", ["destroy"]) | {"when": [{"key": "a", "equals": "b"}]}
    partly = statement(caller, "forbid", ["admin", "read"], tenant=site.bank)

    result = site.admin.run(f"policy put eu groups-{site.suffix} {site.write([idle, partly])} --strict")

    assert [line.split("statement ")[1][:39] for line in result.stderr.splitlines()] == [
        "s0 has no effect on the group destroy: "
    ]


def test_a_misspelled_trust_domain_is_warned_of(site):
    uri = f"spiffe://claviger.locl/workload/eve-{site.suffix}"
    stored = site.put("misspelled", [{"effect": "forbid", "principals": [uri], "actions": ["use"]}])
    revoked = site.admin.run(f"ca revoke --uri {uri}")
    site.admin.run(f"ca unrevoke --uri {uri}")

    for result in (stored, revoked):
        assert "is claviger.local, not claviger.locl" in result.stderr


def test_a_grant_to_encrypt_is_inactive_on_a_key_that_only_decrypts(site):
    key = f"eu/{site.acme}/retired"
    site.admin.run(f"key create {key}")
    site.admin.run(f"key deactivate {key}")
    for action in ("encrypt", "decrypt"):
        site.admin.run(
            f"grant create {key} --principal {DOMAIN}/workload/{action} --action {action} --until 2999-01-01"
        )

    rows = site.admin.run(f"grant list {key}").text.splitlines()[1:]

    assert {"workload/encrypt" in row: "key not usable" in row for row in rows} == {True: True, False: False}


def test_a_tag_cannot_pass_for_two_and_a_reader_is_no_user(site):
    key = f"eu/{site.acme}/tagged"
    site.admin.run(f"key create {key} note=a,tier=gold")
    site.put("reader", [statement(site.caller("reader"), "allow", ["read"], tenant=site.acme)])

    for line in (f"key show {key}", f"key list {key}", f"report keys eu --tenant {site.acme}"):
        assert 'note="a,tier=gold"' in site.admin.run(line).text, line
    (row,) = (row for row in site.admin.json(f"report access eu --tenant {site.acme}")["keys"] if row["key"] == key)
    assert row["allowedBy"] and not any("reader" in name for name in row["allowedBy"])
