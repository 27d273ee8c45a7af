"""Conditions of `claviger audit search` and `tail`, and their view of events."""

import re

from audit_searches import assert_accepted, check_repeated_conditions, records, without_federation, written_everywhere

from local_federation import ROOT, Federation, Programs
from local_federation.federation import OPERATOR

# What the releases wrote. Their records stay, so these words stay, whatever becomes of the code.
RELEASED_ACTIONS = """
    encrypt decrypt createKey describeKey listKeys rotateKey disableKey enableKey tagKey putPolicy getPolicy
    explainPolicy applyTopology manageNodes transferLeadership sign verify generateMac verifyMac deriveSharedSecret
    encapsulate decapsulate getPublicKey generateDataKey generateDataKeyWithoutPlaintext generateDataKeyPair
    generateDataKeyPairWithoutPlaintext generateRandom reEncryptFrom reEncryptTo asymmetricEncrypt asymmetricDecrypt
    importKey exportKey deactivateKey compromiseKey setKeyFloor setRotation getKeyUsage scheduleDestruction
    cancelDestruction destroyKey manageEpochs describeEpochs createGrant revokeGrant listGrants setLimit listLimits
    setApprovers approve listApprovals manageBackups createBackup describeBackups restoreBackup recoverPlacement
    readAudit pruneAudit createReport audit.head audit.prune audit.gap audit.unreadable audit.resume anomaly start
    unseal proveSeals addSeal removeSeals rotateRootKey
"""
RELEASED_OUTCOMES = """
    ok invalidRequest ciphertextRejected unauthenticated permissionDenied sovereigntyViolation keyNotFound
    alreadyExists invalidKeyState generationConflict quotaExceeded overloaded noLeader sealed auditUnavailable stale
    outcomeUnknown deadlineExceeded corruption unsupported internalError approvalRequired
"""


def test_a_misspelled_action_is_refused(programs: Programs) -> None:
    result = without_federation(programs, "tail", "eu", "--action", "Decrypt")
    assert result.code == 2
    assert "did you mean 'decrypt'?" in result.stderr


def test_the_words_of_the_releases_can_be_searched(programs: Programs) -> None:
    assert_accepted(programs, "--action", set(RELEASED_ACTIONS.split()))
    assert_accepted(programs, "--outcome", {*RELEASED_OUTCOMES.split(), "invalidSignature", "invalidMac"})
    assert_accepted(programs, "--principal", {OPERATOR, "node/eu-west", "uid:0", "urn:example:caller"})
    assert_accepted(programs, "--request-id", {"#12-a", "#rotation", "0f3c-77.1"})


def test_the_words_that_the_code_writes_can_be_searched(programs: Programs) -> None:
    code = "\n".join(path.read_text() for path in (ROOT / "Sources").rglob("*.swift"))
    # The literals in `action: "…"`, `action = "…"` and calls such as `ownRecord("…", …)`.
    actions = set(re.findall(r'(?:\baction(?::| =) |[rR]ecord\(\s*)"([a-z][\w.]+)"', code))
    actions |= set(re.findall(r"\b(?:serve|serveOwnStep|begin)\(\s*\.(\w+), (?:in|of|at):", code))
    # This one names a field of the node's log.
    actions.discard("action")
    seal_methods = re.findall(r'= "(\w+)"', code.partition("enum SealMethod")[2].partition("\n\n")[0])
    actions |= {name[0].lower() + name[1:] for name in seal_methods if name != "ListSeals"}
    assert {"anomaly", "audit.gap", "audit.head", "start", "addSeal", "listKeys"} <= actions
    assert_accepted(programs, "--action", actions)
    assert_accepted(programs, "--outcome", set(re.findall(r'AuditOutcome\(rawValue: "(\w+)"', code)))


def test_repeated_conditions_mean_or(shared_federation: Federation, tenant: str) -> None:
    check_repeated_conditions(shared_federation, tenant)


def test_a_printed_time_divides_the_log_at_its_record(shared_federation: Federation, tenant: str) -> None:
    shared_federation.claviger("key", "create", f"{tenant}/k")
    shared_federation.claviger("encrypt", f"{tenant}/k", stdin=b"x")
    search = f"search eu --tenant {tenant.partition('/')[2]} --action encrypt"
    [record] = records(shared_federation, search)
    for time in (record["time"], record["timeNanoseconds"], record["time"].replace("Z", "+00:00")):
        assert records(shared_federation, f"{search} --since {time}") == [record]
        assert records(shared_federation, f"{search} --until {time}") == []


def test_an_event_has_one_row_that_names_its_nodes(shared_federation: Federation, tenant: str) -> None:
    key = f"{tenant}/k"
    conditions = f"--tenant {tenant.partition('/')[2]} --action createKey,encrypt,rotateKey,deactivateKey"
    shared_federation.claviger("key", "create", key)
    for endpoint in shared_federation.endpoints().values():
        shared_federation.claviger("encrypt", key, "--endpoint", endpoint, "--only", stdin=b"x")
    shared_federation.claviger("key", "deactivate", key)
    written_everywhere(shared_federation, f"--tenant {tenant.partition('/')[2]} --action deactivateKey")

    events = records(shared_federation, f"search eu --events {conditions}")
    assert [event["action"] for event in events] == ["createKey", "encrypt", "encrypt", "encrypt", "deactivateKey"]
    assert [len({place["log"] for place in event["records"]}) for event in events] == [3, 1, 1, 1, 3]
    places = sorted((place["log"], place["sequence"]) for event in events for place in event["records"])
    everything = records(shared_federation, f"search eu {conditions}")
    assert places == sorted((row["log"], row["sequence"]) for row in everything)
    assert records(shared_federation, f"tail eu --events -n 2 {conditions}") == events[-2:]
    text = shared_federation.claviger("audit", "search", "eu", "--events", *conditions.split()).text
    assert re.match(r"\S+  eu-central:\d+,eu-north:\d+,eu-west:\d+  createKey  ", text)
