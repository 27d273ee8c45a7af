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
    assert "approvalRequired" in site.refusal("key cache eu/acme --max-age 1s")
    assert site.json("key cache eu/acme/orders --off")["maxAge"] is None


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

    site.claviger(f"{site.release()} {audit} --redo --yes")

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
