"""Cache policies with approvers, through a restore, at a partner, and caches in an outage."""

from contextlib import closing

from cache_site import OPERATING, Sidecar, wrapped_data_key
from publication_site import PublicationSite, refusal
from restore_site import NODES, RestoreSite

from local_federation import wait_for


def test_raising_a_bound_waits_for_approval_and_lowering_does_not(federation):
    site = RestoreSite(federation)
    federation.allow(placement="eu", tenant="acme", actions=OPERATING)
    site.create("orders")
    site.name_approvers()
    raising = "key cache eu/acme/orders --max-age 5m"

    assert "approvalRequired" in site.refusal(raising)
    assert site.json("key cache eu/acme/orders")["maxAge"] is None
    site.approve()

    assert site.json(raising)["maxAge"] == "5m"
    assert site.json(f"{raising} --max-messages 10")["maxMessages"] == 10
    assert "add --max-messages 10" in site.refusal("key cache eu/acme/orders --max-age 1m")
    assert "approvalRequired" in site.refusal("key cache eu/acme --max-age 1s")
    assert site.json("key cache eu/acme/orders --off")["maxAge"] is None


def test_a_version_that_caches_may_seal_under_is_retired_only_with_the_override(federation):
    federation.allow(placement="eu", tenant="acme", actions=OPERATING)
    key = "eu/acme/orders"
    assert "has no keys" in federation.claviger("key", "cache", "eu/acme", "--off").stderr
    federation.claviger("key", "create", key)
    federation.claviger("key", "cache", key, "--max-age", "1h")
    wait_for("a holder has the policy", lambda: "caching     for 1h" in federation.claviger("key", "show", key).text)
    federation.claviger("key", "rotate", key)
    wait_for("version 2 protects", lambda: federation.json("key", "show", key)["primaryVersion"] == 2)
    (sealing,) = federation.json("key", "show", key)["caching"]["sealing"]
    assert "would be refused" in federation.claviger("key", "floor", key, "--version", "2", "--dry-run").text

    ending = f"{key} --version 1 --even-if-used"
    for line in (f"floor {key} --version 2", f"schedule-destroy {ending}", f"destroy {ending}"):
        refused = federation.claviger("key", *line.split(), check=False)
        assert refused.code == 1 and sealing["until"] in refused.stderr and "--even-if-cached" in refused.stderr
        federation.claviger("key", *line.split(), "--even-if-cached")

    def receipt_date() -> str:
        return str(federation.json("key", "receipt", key, "--version", "1")["cachesMayServeUntil"])

    before = receipt_date()
    federation.claviger("key", "cache", key, "--max-age", "24h")
    assert receipt_date() == before
    assert "caches may go on" in federation.claviger("key", "disable", key).stderr


def test_a_restore_brings_policies_back_and_its_redo_only_lowers_them(federation):
    site = RestoreSite(federation)
    federation.allow(placement="eu", tenant="acme", actions=OPERATING)
    site.create("kept", "lowered", "raised", "inheriting")
    for name in ("acme", "acme/kept", "acme/lowered", "acme/raised"):
        site.claviger(f"key cache eu/{name} --max-age 5m")
    site.back_up()
    site.claviger("key cache eu/acme/lowered --off")
    site.claviger("key cache eu/acme/raised --max-age 2h")
    site.claviger("key cache eu/acme --max-age 1m")
    audit = site.export("age 60000 ms, messages 0")
    site.lose_everything()

    restored = site.claviger(f"{site.release()} {audit} --redo --yes")

    listed = [line.split() for line in (restored.text + restored.stderr).splitlines() if "age 60000 ms" in line]
    assert listed and all("eu/acme" in words for words in listed)
    site.expect_opens("kept")
    rows = {name: site.json(f"key cache eu/acme/{name}") for name in ("kept", "lowered", "raised", "inheriting")}
    assert {name: (row["maxAge"], row["longestAge"]) for name, row in rows.items()} == {
        "kept": ("5m", "5m"),
        "lowered": (None, "5m"),
        "raised": ("5m", "2h"),
        "inheriting": ("1m", "5m"),
    }


def test_entries_serve_while_no_node_answers_and_a_sidecar_starts_meanwhile(federation):
    federation.allow(placement="eu", tenant="acme", actions=OPERATING)
    federation.claviger("key", "create", "eu/acme/orders")
    federation.claviger("key", "cache", "eu/acme", "--max-age", "1h")
    warm, cold = (Sidecar(federation, "eu/acme", "--timeout", "2") for _ in range(2))
    try:
        warm.start()
        wait_for("it caches", lambda: len({wrapped_data_key(warm.seal("eu/acme/orders")) for _ in range(2)}) == 1)
        message = warm.seal("eu/acme/orders")
        assert warm.open(message) == b"order"

        federation.kill(*NODES)
        cold.start()

        assert warm.open(warm.seal("eu/acme/orders", b"later")) == b"later"
        assert cold.open(message) in ("unreachable", "deadlineExceeded")
        federation.start(*NODES)
        wait_for("the new sidecar opens", lambda: cold.open(message) == b"order")
    finally:
        warm.server.kill()
        cold.server.kill()


def test_a_copy_is_cached_by_the_policy_of_its_owners_key(own_partners):
    with closing(PublicationSite(own_partners)) as site:
        site.share("orders")
        key, copy = site.key("orders"), site.copy("orders")
        statement = f"{{id: s, effect: allow, principals: ['{site.shop.operator}'], actions: [setCachePolicy]}}"
        (site.shop.folder / "caching.yaml").write_text(f"statements: [{statement}]")
        site.approved("policy put eu caching caching.yaml")
        site.bank.allow(placement="dr", tenant=site.tenant, actions=OPERATING)

        site.approved(f"key cache {key} --max-age 5m")

        wait_for("the copy follows", lambda: site.bank.json("key", "cache", copy)["maxAge"] == "5m")
        assert site.bank.json("key", "cache", copy)["copyFrom"] == "shop"
        assert "copy" in refusal(site.bank, f"key cache {copy} --max-age 1h")
        stream = site.owner(f"encrypt {key} --stream", stdin=b"order").stdout
        sidecar = Sidecar(site.bank, f"dr/{site.tenant}")
        try:
            sidecar.start()
            assert sidecar.open(stream, key=copy) == b"order"
        finally:
            sidecar.server.kill()
        site.owner(f"key cache {key} --off")
        wait_for("the copy follows again", lambda: site.bank.json("key", "cache", copy)["maxAge"] is None)
