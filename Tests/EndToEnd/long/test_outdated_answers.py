"""A holder without a quorum still answers some reads, and never without saying that they may be outdated."""

import json
from concurrent.futures import ThreadPoolExecutor

from local_federation import wait_for

WARNING = "the answer may be outdated"
SURVIVOR, OTHERS = "eu-north", ("eu-west", "eu-central")
# Operators read a lone survivor with these, so they keep their exit codes.
ANSWERED = {
    "key list eu/acme": 0,
    "key list eu/unknown": 0,
    "key list eu/acme --output json": 0,
    "policy get eu": 0,
    "policy get eu unknown": 1,
    "policy explain eu/acme/orders --principal spiffe://claviger.local/operator/admin --action decrypt": 0,
    "publication list eu": 0,
    "subscription list eu": 0,
    "federation policy get": 0,
    "federation policy get unknown": 1,
}
# Each of these may also fail for want of a quorum.
FURTHER = [
    "key show eu/acme/orders",
    "key usage eu/acme/orders",
    "grant list eu/acme/orders",
    "alias list eu/acme",
    "secret list eu/acme/secret",
    "secret schedule list eu",
    "limit list eu",
    "login list eu/acme",
    "approval list eu",
    "kmip list eu",
    "kubernetes list",
    "partner list eu",
    "ca revoked",
    "ca revoked --placement eu",
    "backup status eu",
]


def test_no_read_of_a_lone_survivor_passes_for_current(federation, start_console):
    only = ["--endpoint", federation.endpoints()[SURVIVOR], "--only", "--timeout", "4"]

    def read(lines):
        with ThreadPoolExecutor(4) as pool:
            results = pool.map(lambda line: federation.claviger(*line.split(), *only, check=False), lines)
            return dict(zip(lines, results, strict=True))

    def warnings(results):
        return {line: (result.code, result.stderr.count(WARNING)) for line, result in results.items()}

    rule = {"id": "all", "effect": "allow", "principals": [federation.operator], "actions": ["manage", "admin", "read"]}
    (federation.folder / "all.yaml").write_text(json.dumps({"statements": [rule]}))
    federation.claviger("policy", "put", "eu", "all", "all.yaml")
    federation.claviger("key", "create", "eu/acme/orders")
    wait_for("the survivor has the key", lambda: "orders" in federation.claviger("key", "list", "eu/acme", *only).text)
    assert warnings(read(ANSWERED)) == {line: (code, 0) for line, code in ANSWERED.items()}

    federation.kill(SURVIVOR)
    federation.claviger("key", "disable", "eu/acme/orders")
    federation.kill(*OTHERS)
    federation.claviger("local", "start", SURVIVOR, "--timeout", "4", check=False)
    wait_for("the survivor answers", lambda: federation.claviger("key", "list", "eu", *only, check=False).code == 0)

    answers = read(ANSWERED)
    assert warnings(answers) == {line: (code, 1) for line, code in ANSWERED.items()}
    assert "placement eu" in answers["policy get eu"].stderr
    assert "the directory" in answers["federation policy get"].stderr
    further = warnings(read(FURTHER))
    assert {line: outcome for line, outcome in further.items() if outcome[0] == 2 or outcome == (0, 0)} == {}
    page = start_console(federation).call("keys/list", prefix="eu/acme")
    assert "result" in page and [WARNING in notice for notice in page["notices"]] == [True], page

    federation.start(*OTHERS)
    wait_for("no read warns", lambda: not any(count for _, count in warnings(read(ANSWERED)).values()))
