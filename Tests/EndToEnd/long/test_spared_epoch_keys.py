"""A node that gives up a kept replica spares the epoch keys that the placement needs, but not for ever."""

import json

from disasters import (
    CENTRAL,
    NORTH,
    SPARE,
    WEST,
    await_voters,
    data_of,
    insist,
    launch,
    log_of,
    lose,
    recover,
    rejoin_with_stores,
)

from local_federation import wait_for


def epoch_keys(four):
    """Those that the spare node has of the placement."""
    rows = json.loads(four.claviger("placement", "verify", "--output", "json", check=False).stdout)["verdict"]["rows"]
    return [epoch for row in rows if (row["placement"], row["node"]) == ("eu", SPARE) for epoch in row["epochs"]]


def has_remnant(four):
    return any(data_of(four, SPARE).glob("remnants/eu/*/manifest"))


def forget_a_non_voter(four):
    """The spare node becomes a non-voter, and the federation goes on from a node that has missed that."""
    four.kill(NORTH)
    text = (four.folder / "topology.yaml").read_text(encoding="utf-8")
    (four.folder / "more.yaml").write_text(
        text.replace("survive:", f"nonVoters: [{SPARE}], survive:"), encoding="utf-8"
    )
    wait_for(
        "the non-voter has the epoch key",
        lambda: (
            four.claviger("topology", "apply", "more.yaml", "--yes", "--wait", "1", check=False) and epoch_keys(four)
        ),
    )
    four.kill(SPARE)
    lose(four, WEST, CENTRAL)
    launch(four, NORTH)
    recover(four, "eu")


def test_a_forgotten_holder_wipes_the_keys_with_its_remnant(four):
    forget_a_non_voter(four)
    launch(four, SPARE)
    wait_for("the node stops a replica", lambda: has_remnant(four) or "lacks entries" in log_of(four, SPARE))
    if not has_remnant(four):
        four.kill(SPARE)
        rejoin_with_stores(four, SPARE, asking=NORTH)
    wait_for("the replica is a remnant", lambda: has_remnant(four))
    assert epoch_keys(four) == [1]

    launch(four, WEST, CENTRAL)
    await_voters(four, "eu")
    insist(four, "recover", "--yes")

    wait_for("the remnant is erased", lambda: not has_remnant(four))
    assert epoch_keys(four) == []
