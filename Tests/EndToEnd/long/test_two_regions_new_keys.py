"""What each value of `newKeysWhileAlone` means while one region is alone."""

from disasters import await_refusal, back_up, insist, name_custodians
from drills import gauge
from two_regions import GENEVA, ORDERS, PASSWORD, ZURICH, TwoRegions, topology

from local_federation import wait_for

NEW_MATERIAL = ["key create ch/acme/late", f"key rotate {ORDERS}", f"secret put {PASSWORD} password=second"]


def password(site: TwoRegions) -> str:
    return site.claviger(f"secret get {PASSWORD} --field password").text.strip()


def await_unshared(site: TwoRegions, count: int) -> None:
    series = 'claviger_unshared_writes{placement="ch"}'
    wait_for(f"{count} writes are unshared", lambda: gauge(site.federation, ZURICH, series) == count)


def warnings_of_unshared(site: TwoRegions) -> list[str]:
    findings = site.json("doctor")["findings"]
    return [row["text"] for row in findings if row["severity"] == "warning" and "in one region only" in row["text"]]


def test_with_false_nothing_new_is_made_and_all_else_goes_on(start_federation, tmp_path):
    site = TwoRegions(start_federation, tmp_path, topology(("newKeysWhileAlone: true", "newKeysWhileAlone: false")))
    federation = site.federation
    site.claviger(f"secret put {PASSWORD} password=first")
    site.lose("geneva")
    insist(federation, "key", "disable", ORDERS)

    await_refusal(federation, "disabled", "decrypt", stdin=site.ciphertext(ORDERS))
    site.claviger(f"key enable {ORDERS}")
    federation.allow(placement="ch", tenant="globex", actions=["read"])
    for line in NEW_MATERIAL:
        assert "placement ch works alone in region zurich, and makes no new keys" in site.refusal(line)
    assert site.opens(ORDERS)
    assert password(site) == "first"
    assert len(site.json(f"key show {ORDERS}")["versions"]) == 1
    await_unshared(site, 0)
    site.claviger("placement turnover ch")
    assert [epoch["waitsFor"] for epoch in site.json("placement epochs ch")["epochs"]] == [[GENEVA]]

    site.bring_back("geneva")

    for line in NEW_MATERIAL:
        site.claviger(line)
    assert password(site) == "second"


def test_with_true_new_writes_count_as_unshared_until_a_backup_or_the_other_region_has_them(start_federation, tmp_path):
    site = TwoRegions(start_federation, tmp_path, topology())
    name_custodians(site.federation, "ch", "CH")
    site.claviger(f"secret put {PASSWORD} password=first")
    site.lose("geneva")
    await_unshared(site, 0)

    site.create("ch/acme/late")
    site.claviger(f"secret put {PASSWORD} password=second")
    # This write makes no material, and must not count.
    site.claviger(f"key disable {ORDERS}")

    await_unshared(site, 2)
    assert warnings_of_unshared(site) == ["2 writes of keys and secrets are in one region only, and in no backup"]
    (row,) = site.json("report residency ch")["twoRegions"]
    assert (row["newKeysWhileAlone"], row["unsharedWrites"]) == (True, 2)

    back_up(site.federation, "ch")

    await_unshared(site, 0)
    assert warnings_of_unshared(site) == []

    site.create("ch/acme/later")
    await_unshared(site, 1)
    site.bring_back("geneva")

    await_unshared(site, 0)
