"""`topology apply` takes a placement from three regions to two and back, while it serves."""

import itertools
import json
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from disasters import at, insist
from two_regions import GENEVA, ORDERS, ZURICH, TwoRegions, edited, more_regions, topology

from local_federation import wait_for

IN_THREE = "    replicas: 3\n"
IN_TWO = "    replicas: 2\n    regions: [zurich, geneva]\n    newKeysWhileAlone: true\n"
BERN = "bern-1"


@contextmanager
def load(site: TwoRegions, prefix: str) -> Iterator[list[str]]:
    """Makes and uses keys from before the block until after it, and lists them. Any failed command fails the test."""
    made: list[str] = []
    stop = threading.Event()

    def work() -> None:
        for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
            key = f"ch/acme/{prefix}-{number}"
            site.create(key)
            assert site.claviger("decrypt --timeout 60", stdin=site.ciphertext(ORDERS)).text == ORDERS
            made.append(key)

    def await_two_keys() -> None:
        wanted = len(made) + 2
        wait_for("the load makes keys", lambda: len(made) >= wanted or worker.done())

    with ThreadPoolExecutor(max_workers=1) as pool:
        worker = pool.submit(work)
        try:
            await_two_keys()
            yield made
            await_two_keys()
        finally:
            stop.set()
        worker.result()


def holders(site: TwoRegions) -> set[str]:
    return set(site.json("placement show ch")["holders"])


def keys_at(site: TwoRegions, node: str) -> set[str]:
    listed = insist(site.federation, "key", "list", "ch/acme/", "--output", "json", *at(site.federation, node))
    return {row["name"] for row in json.loads(listed.stdout)}


def test_a_placement_goes_from_three_regions_to_two_and_back_without_a_failed_call(start_federation, tmp_path):
    site = TwoRegions(start_federation, tmp_path, topology((IN_TWO, IN_THREE), *more_regions("CH", "bern")))
    federation = site.federation
    in_three = (federation.folder / "topology.yaml").read_text(encoding="utf-8")
    (federation.folder / "two.yaml").write_text(edited(in_three, (IN_THREE, IN_TWO)), encoding="utf-8")
    assert (holders(site), site.record()) == ({ZURICH, GENEVA, BERN}, {})

    with load(site, "down") as made_on_the_way_down:
        site.claviger("topology apply two.yaml")
        # Whoever has applied the file relies on the failover from then on.
        assert site.record()["eitherMayGoOn"]

    assert holders(site) == {ZURICH, GENEVA}
    assert f"{BERN} has left, and confirmed its wipe" in site.claviger("placement verify").text
    site.lose("zurich")
    site.create("ch/acme/alone")
    assert keys_at(site, GENEVA) >= set(made_on_the_way_down)
    site.bring_back("zurich")

    with load(site, "up") as made_on_the_way_up:
        site.claviger("topology apply topology.yaml")

    wait_for("the placement has no mode", lambda: not site.record())
    assert holders(site) == {ZURICH, GENEVA, BERN}
    # Two of three regions need no witness, and here the directory has no majority.
    federation.kill(ZURICH, "paris-1")
    site.create("ch/acme/last")
    assert keys_at(site, BERN) >= {*made_on_the_way_down, "ch/acme/alone", *made_on_the_way_up}
    assert site.opens("ch/acme/alone", *at(federation, BERN))
