"""Secrets outlive restarts, lost disks and restores, and destroyed ones stay destroyed."""

import base64
import os
import random
import re
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from http.client import HTTPException
from pathlib import Path

import pytest
from restore_site import NODES, RestoreSite
from vault_site import Caller

from local_federation import Federation, wait_for

MEMORY_ALLOWANCE = 50_000_000


@pytest.fixture
def admin(own_vault_site) -> Caller:
    return own_vault_site.caller("eu/acme")


@pytest.fixture
def backups(admin) -> RestoreSite:
    return RestoreSite(admin.site.federation)


def count_of_large_secrets(federation: Federation) -> int:
    """The quick build is too slow for the full number. CLAVIGER_LARGE_SECRETS sets another one."""
    is_quick = "unoptimized" in federation.claviger("--version").text
    return int(os.environ.get("CLAVIGER_LARGE_SECRETS", "3" if is_quick else "200"))


def large(number: int):
    return {"v": base64.b64encode(random.Random(number).randbytes(3 << 18)).decode()}


def answered(caller: Caller, method: str, path: str, body=None, **options):
    """Repeats a request until a node that serves the placement has answered."""

    def attempt():
        with suppress(OSError, HTTPException):
            answer = caller.request(method, f"secret/{path}", body, **options)
            return answer if answer.status in (200, 204, 400, 404) else None

    return wait_for(f"{method} {path} is answered", attempt)


def put(caller: Caller, path: str, data):
    key = {"Idempotency-Key": os.urandom(8).hex()}
    return answered(caller, "POST", f"data/{path}", {"data": data}, headers=key).data["version"]


def destroyed(caller: Caller, path: str):
    """Returns whether each version is destroyed, after checking that reads agree with the metadata."""
    versions = answered(caller, "GET", f"metadata/{path}").data["versions"]
    for number, facts in versions.items():
        assert answered(caller, "GET", f"data/{path}?version={number}").status == (404 if facts["destroyed"] else 200)
    return [facts["destroyed"] for facts in versions.values()]


def data_folder(federation: Federation, node: str) -> Path:
    return federation.directory / "nodes" / node / "data"


def copy_disks(federation: Federation, target: Path) -> None:
    for node in NODES:
        shutil.copytree(data_folder(federation, node), target / node, ignore=shutil.ignore_patterns("*.sock"))


def memory_after_restart(caller: Caller, node: str) -> int:
    federation = caller.site.federation
    federation.kill(node)
    federation.start(node)
    answered(caller.at(node), "GET", "data/absent")
    (pid,) = [row["pid"] for row in federation.json("local", "status") if row["node"] == node]
    # A node checks its passphrase once more after its start, and scrypt takes 32 MiB for that moment.
    samples = []
    for _ in range(10):
        samples.append(int(re.findall(r"VmRSS:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[0]) * 1024)
        time.sleep(0.2)
    return min(samples)


def test_large_secrets_stay_out_of_memory_and_outlive_a_restart_a_rejoin_and_a_restore(admin, backups):
    federation = admin.site.federation
    count = count_of_large_secrets(federation)

    def expect_all(node):
        for number in range(count):
            assert answered(admin.at(node), "GET", f"data/large/{number}").data["data"] == large(number)

    without = memory_after_restart(admin, NODES[1])
    for number in range(count):
        assert put(admin, f"large/{number}", large(number)) == 1
    growth = memory_after_restart(admin, NODES[1]) - without
    print(f"{count} secrets of 1 MiB add {growth / 1e6:.1f} MB to a restarted holder")
    assert growth < MEMORY_ALLOWANCE
    expect_all(NODES[1])

    federation.kill(NODES[2])
    shutil.rmtree(data_folder(federation, NODES[2]) / "store")
    federation.claviger("local", "start", NODES[2], "--timeout", "1", check=False)
    backups.insist(f"node rejoin {NODES[2]}")
    expect_all(NODES[2])

    backups.back_up()
    backups.lose_everything()
    backups.insist(f"{backups.release()} --yes")
    expect_all(NODES[0])


def test_after_a_turnover_no_epoch_key_opens_a_destroyed_secret_in_an_earlier_store(admin, tmp_path):
    site = admin.site
    federation = site.federation
    put(admin, "gone", {"password": "old"})
    put(admin, "kept", {"password": "kept"})
    federation.kill(*NODES)
    copy_disks(federation, tmp_path / "earlier")
    federation.start(*NODES)

    answered(admin, "POST", "destroy/gone", {"versions": [1]}).ok()
    assert site.json("secret receipt eu/acme/secret/gone")[0]["goneFromStoresSince"] is None
    site.claviger("placement turnover eu --wait")
    (receipt,) = site.json("secret receipt eu/acme/secret/gone")
    assert receipt["unusableSince"] <= receipt["goneFromStoresSince"] < receipt["goneFromBackupsFrom"]
    assert answered(admin, "GET", "data/kept").data["data"] == {"password": "kept"}

    federation.kill(*NODES)
    copy_disks(federation, tmp_path / "today")

    def start_earlier_stores(keys_of: str):
        for node in NODES:
            data = data_folder(federation, node)
            shutil.rmtree(data)
            shutil.copytree(tmp_path / "earlier" / node, data, ignore=shutil.ignore_patterns("secrets"))
            shutil.copytree(tmp_path / keys_of / node / "secrets", data / "secrets")
        federation.claviger("local", "start", *NODES, "--timeout", "1", check=False)

    start_earlier_stores(keys_of="today")
    for node in NODES:
        assert answered(admin.at(node), "GET", "metadata/gone").data["versions"]["1"]["destroyed"] is False
        admin.at(node).get("secret/data/gone").refused(503, "epoch key 1")
    # The copy itself is whole: with the epoch keys of its own time, it opens.
    federation.kill(*NODES)
    start_earlier_stores(keys_of="earlier")
    assert answered(admin, "GET", "data/gone").data["data"] == {"password": "old"}


def test_restores_bring_back_no_destroyed_version(admin, backups):
    odd = "%C3%A4%20" + "p" * 490
    for path in ("partly", "partly", "partly", "removed", "pruned", odd):
        put(admin, path, {"path": path})
    admin.post("secret/metadata/partly", {"custom_metadata": {"owner": "shop"}}).ok()
    early = backups.back_up()
    for _ in range(2):
        put(admin, "late", {"v": "x" * 100_000})
    admin.post("secret/metadata/late", {"custom_metadata": {"owner": "bank"}}).ok()
    late = backups.back_up()

    admin.post("secret/metadata/pruned", {"max_versions": 1}).ok()
    put(admin, "pruned", {})
    admin.post("secret/metadata/partly", {"custom_metadata": {}}).ok()
    admin.post("secret/destroy/partly", {"versions": [2]}).ok()
    admin.post("secret/destroy/late", {"versions": [1]}).ok()
    admin.post(f"secret/destroy/{odd}", {"versions": list(range(1, 200, 2))}).ok()
    admin.delete("secret/metadata/removed").ok()
    assert "no secret or alias to add" in backups.refusal("restore eu --from vault/backups --tenant acme --yes")
    assert destroyed(admin, "partly") == [False, True, False]
    assert admin.get("secret/metadata/removed").status == 404

    backups.create("last")
    files = backups.export("createKey")
    backups.lose_everything()
    backups.insist(f"{backups.release()} --backup {early} --redo {files} --yes")
    assert destroyed(admin, "partly") == [False, True, False]
    assert destroyed(admin, odd) == [True]
    assert answered(admin, "GET", "metadata/removed").status == 404
    assert backups.json("secret receipt eu/acme/secret/removed")[0]["removed"]

    backups.insist(f"{backups.release()} --backup {late} --tenant acme --redo {files} --yes")
    assert destroyed(admin, "late") == [True, False]
    assert admin.get("secret/metadata/late").data["custom_metadata"] == {"owner": "bank"}
    assert destroyed(admin, "partly") == [False, True, False]
    assert admin.get("secret/metadata/removed").status == 404


def test_restores_after_an_earlier_one_keep_later_versions_and_present_mounts(admin, backups):
    def mount(path, engine="kv-v2"):
        wait_for(f"{path} is mounted", lambda: admin.post(f"sys/mounts/{path}", {"type": engine}).status == 204)

    for path in ("reused", "removed", "behind"):
        put(admin, path, {})
    early = backups.back_up()
    for path in ("outer/inner", "retyped", "lost"):
        mount(path)
        admin.post(f"{path}/data/x", {"data": {}}).ok()
        admin.post(f"{path}/config", {"max_versions": 5}).ok()
    for path in ("reused", "behind", "deleted"):
        put(admin, path, {})
    late = backups.back_up()
    admin.delete("secret/data/deleted").ok()
    admin.post("secret/destroy/reused", {"versions": [2]}).ok()
    admin.delete("secret/metadata/removed").ok()
    backups.create("last")
    backups.export("createKey")
    # Whether these entries seem to follow the next history's backup would otherwise depend on elections.
    records = backups.records()
    for record in records:
        if record["action"] in ("destroySecret", "manageMounts") and record.get("change", {}).get("term"):
            record["change"]["term"] = 1000
    backups.write_records("ahead.jsonl", records)

    backups.lose_everything()
    backups.insist(f"{backups.release()} --backup {early} --yes")
    assert [put(admin, path, {"v": "precious"}) for path in ("reused", "removed")] == [2, 2]
    mount("outer")
    mount("retyped", "transit")
    newest = backups.back_up()
    backups.lose_everything()
    result = backups.insist(f"{backups.release()} --backup {newest} --redo --audit ahead.jsonl --yes")
    said = result.text + result.stderr
    assert "destroyed versions 2" in said and "mount lost of type kv added" in said and "SHA-256" not in said
    assert destroyed(admin, "reused") == [False, False]
    assert destroyed(admin, "removed") == [True, False]

    said = backups.refusal(f"{backups.release()} --backup {late} --tenant acme --redo --audit eu.jsonl --yes")
    for name, verdict in (
        ("mount +acme/outer/inner", "no, the mount outer/ overlaps"),
        ("kv-secret +acme/outer/inner/x", "no, the mount outer/ overlaps"),
        ("mount +acme/retyped", "no, the mount retyped/ is of type transit"),
        ("kv-secret +acme/retyped/x", "no, the mount retyped/ is of type transit"),
        ("kv-config +acme/retyped", "no, the mount retyped/ is of type transit"),
        ("kv-secret +acme/secret/behind", "no, the placement has this secret without the backup's versions 2"),
        ("kv-secret +acme/lost/x", "yes"),
    ):
        # The rehearsal and the result agree.
        assert len(re.findall(f"{name} +{verdict}", said)) == 2, said
    assert re.search(r"NOT REPEATED.*deleteSecret +eu/acme/secret/deleted", said, re.DOTALL), said
    assert "restored 1 set of mount defaults, 2 secrets, 1 mount from" in said
    assert "kv-value" not in said and "+additions" not in said
    admin.get("lost/data/x").ok()
    assert "outer/inner/" not in admin.get("sys/mounts").data
    assert admin.get("outer/data/inner/x").status == 404
    admin.delete("sys/mounts/retyped").ok()
    mount("retyped")
    assert admin.get("retyped/data/x").status == 404


def test_large_writes_go_on_when_the_leader_dies_and_a_lone_node_does_not_say_not_there(admin):
    federation = admin.site.federation
    leader = wait_for("a leader", lambda: federation.leader("eu"))
    others = [node for node in NODES if node != leader]
    admin.post("secret/metadata/hot", {"max_versions": 100}).ok()

    def write(number):
        if number == 3:
            federation.kill(leader)
        return put(admin.at(others[number % 2]), "hot", {"n": number, "v": "x" * 200_000})

    with ThreadPoolExecutor(4) as pool:
        versions = list(pool.map(write, range(16)))
    assert sorted(versions) == list(range(1, 17))
    survivor = admin.at(others[0])
    assert [answered(survivor, "GET", f"data/hot?version={n}").data["data"]["n"] for n in versions] == list(range(16))

    federation.kill(others[1])
    survivor.get("secret/data/hot?version=1").ok()
    survivor.get("secret/data/absent").refused(503, "quorum")
