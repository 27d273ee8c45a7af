"""`survive: cloud` on real nodes: raising and lowering the goal, changes of clouds, and the loss of a cloud."""

from pathlib import Path

from disasters import (
    CENTRAL,
    KEY,
    NORTH,
    WEST,
    at,
    await_voters,
    back_up,
    create_key,
    insist,
    launch,
    lose,
    name_custodians,
    release,
)

from local_federation import ROOT, Federation, Programs, wait_for
from local_federation.commands import Result

CLOUDS = ROOT / "chaos/topologies/clouds.yaml"
SPREAD = ["eu-central", "eu-north", "eu-west"]
VOTERS = "directory: {voters: [eu-west, eu-south, eu-central]}\nplacements:"


def apply(federation: Federation, *changes: tuple[str, str], command: str = "apply") -> Result:
    """Applies the file with which the federation began, with these replacements."""
    text = (federation.folder / "topology.yaml").read_text(encoding="utf-8")
    for old, new in changes:
        assert old in text
        text = text.replace(old, new)
    file = federation.folder / "next.yaml"
    file.write_text(text, encoding="utf-8")
    return federation.claviger("topology", command, str(file), check=False)


def goal_and_holders(federation: Federation) -> tuple[str, list[str]]:
    placement = federation.json("placement", "show", "eu")
    return placement["survive"], sorted(placement["holders"])


def in_cloud(region: str, old: str, new: str) -> tuple[str, str]:
    return f"{region}: {{cloud: {old}", f"{region}: {{cloud: {new}"


def test_a_goal_rises_with_a_move_guards_the_clouds_and_falls(start_federation, tmp_path: Path):
    topology = tmp_path / "regions.yaml"
    topology.write_text(CLOUDS.read_text(encoding="utf-8").replace("survive: cloud}", "survive: region}"), "utf-8")
    federation = start_federation(topology)
    federation.allow(placement="eu", tenant="acme", actions=["use", "manage", "read"])
    federation.claviger("key", "create", "eu/acme/before")
    assert goal_and_holders(federation) == ("region", ["eu-central", "eu-south", "eu-west"])
    cloud = ("survive: region}", "survive: cloud}")

    # The directory keeps two of its three voters in aws.
    raised = apply(federation, cloud, ("placements:", VOTERS))
    assert raised.code == 0, raised.stderr
    assert "the directory does not survive the loss of cloud aws" in raised.stderr
    assert goal_and_holders(federation) == ("cloud", SPREAD)
    assert "the directory would have no majority" in federation.claviger("doctor", check=False).text

    spread = apply(federation, cloud)
    assert (spread.code, "warning" in spread.stderr) == (0, False), spread.stderr
    assert "the directory would have no majority" not in federation.claviger("doctor", check=False).text

    # The file could be met, but the present holders would not meet it.
    swap = [in_cloud("eu-north", "azure", "aws"), in_cloud("eu-south", "aws", "azure")]
    refused = apply(federation, cloud, *swap)
    assert refused.code == 1
    assert "aws would hold 2 of its 3 replicas" in refused.text + refused.stderr
    assert "one at a time" not in refused.text + refused.stderr
    replaced = federation.claviger("node", "replace", "eu-north", "--with", "eu-south", check=False)
    assert replaced.code == 1
    assert "survives the loss of a cloud" in replaced.text + replaced.stderr
    assert goal_and_holders(federation) == ("cloud", SPREAD)

    # The second change has to come first, and the placement's own rows learn of both.
    clouds = ("clouds: [aws, gcp, azure]", "clouds: [aws, gcp, azure, ovh]")
    chain = [clouds, in_cloud("eu-central", "gcp", "azure"), in_cloud("eu-north", "azure", "ovh")]
    changed = apply(federation, cloud, *chain)
    assert changed.code == 0, changed.stderr

    federation.kill("eu-west", "eu-south")
    federation.claviger("key", "create", "eu/acme/during")
    federation.claviger("key", "rotate", "eu/acme/before")
    assert "ovh" in federation.claviger("report", "residency", "eu", check=False).text
    federation.start("eu-west", "eu-south")

    lowered = apply(federation, in_cloud("eu-north", "azure", "aws"))
    assert lowered.code == 0, lowered.stderr
    assert goal_and_holders(federation)[0] == "region"


def test_two_holders_swap_their_clouds_as_the_refusal_says(federation):
    cloud = ("survive: region", "survive: cloud")
    swap = [in_cloud("eu-central", "gcp", "azure"), in_cloud("eu-north", "azure", "gcp")]
    assert apply(federation, cloud).code == 0

    refused = apply(federation, cloud, *swap)

    assert refused.code == 1
    assert "apply the file with `survive: region`, then again with `survive: cloud`" in refused.text + refused.stderr
    assert apply(federation, *swap).code == 0
    assert apply(federation, cloud, *swap).code == 0
    assert goal_and_holders(federation) == ("cloud", SPREAD)


def recover_at_west(federation: Federation) -> None:
    lose(federation, CENTRAL, NORTH)
    insist(federation, "placement", "recover", "--directory", "--yes")
    insist(federation, "placement", "recover", "eu", "--yes")


def test_a_recovery_and_a_restore_of_a_placement_that_survives_a_cloud(start_federation):
    federation = start_federation(CLOUDS)
    ciphertext = create_key(federation)
    name_custodians(federation)

    # One of the two lost clouds comes back, and gets a copy without waiting for the other.
    recover_at_west(federation)
    assert "not now: 1 of 3 holders (goal: cloud)" in federation.claviger("placement", "show", "eu").text
    launch(federation, CENTRAL)
    assert insist(federation, "decrypt", KEY, *at(federation, CENTRAL), stdin=ciphertext).text == KEY
    refused = federation.claviger("node", "replace", NORTH, "--with", "eu-south", "--abandon", NORTH, check=False)
    assert "first apply a topology with `survive: region`" in refused.text
    launch(federation, NORTH)
    await_voters(federation, "eu")
    wait_for("the turnover ends", lambda: "complete" in federation.claviger("placement", "epochs", "eu").text)
    back_up(federation)

    # The backup names second disks, and the federation that is set up again will give their ids to others.
    lose(federation, *SPREAD, "eu-south")
    federation.claviger("local", "up", "--topology", "topology.yaml")
    federation.claviger(*release(federation, WEST), "--yes")

    assert insist(federation, "decrypt", KEY, stdin=ciphertext).text == KEY
    assert goal_and_holders(federation) == ("cloud", SPREAD)
    former = federation.json("placement", "epochs", "eu")["formerHolders"]
    assert sorted((row["node"], row["incarnation"], row["confirmed"]) for row in former) == [
        (node, 65535, None) for node in SPREAD
    ]


def test_the_goal_waits_for_the_upgrade_and_the_released_command_line_goes_on(programs):
    released = Programs(ROOT / ".build/released/b57767f/bin")
    cloud = ("survive: region", "survive: cloud")
    with Federation(released) as federation:
        federation.up()
        federation.programs = programs
        federation.kill("eu-west", "eu-central", "eu-north")
        federation.claviger(
            "local", "start", "eu-west", "eu-central", "eu-north", "--daemon", str(programs.folder / "clavigerd")
        )
        for command in ["plan", "apply"]:
            early = apply(federation, cloud, command=command)
            assert early.code == 1
            assert "run `claviger federation upgrade`" in early.text + early.stderr

        federation.claviger("federation", "upgrade")
        assert apply(federation, cloud).code == 0
        assert goal_and_holders(federation) == ("cloud", SPREAD)

        federation.programs = released
        assert sorted(federation.json("placement", "show", "eu")["holders"]) == SPREAD
        federation.claviger("placement", "verify")
        assert "'cloud' is neither" in apply(federation, cloud).stderr
        assert "survive: cloud -> region" in apply(federation, command="plan").text
