"""The work of operators on nodes: their state, topology, leaders, drills, certificates and seals."""

import shutil

from promises.script.scenery import THREE_REGIONS, allow, healthy, lose_disks, topology
from promises.steps import Story, as_json, as_text, both, fails, misused, prepare, refused, wait

# The bounds are so wide that a busy machine meets them.
DRILL = "drill region-loss --hold 1s --around 1s --writes-back 5m --crypto-gap 5m"
NORTH = "--data .local/nodes/north/data"


def edit_topology(name, old, new):
    return lambda stage: stage.write(name, (stage.folder / "topology.yaml").read_text().replace(old, new))


def configure_seals(stage):
    stage.write("second.passphrase", "a second passphrase\n")
    seals = [f"safe: {{escrow: {stage.folder}/safe.key.pub}}"]
    seals += [f"{form}: {{passphraseFile: {stage.folder}/second.passphrase}}" for form in ("text", "json")]
    stage.write(".local/nodes/north/seals.yaml", "seals: {" + ", ".join(seals) + "}\n")


FIRST = [
    lambda stage: stage.write_topology(
        "topology.yaml", topology(THREE_REGIONS | {"spare-1": "north", "spare-2": "north"})
    ),
    both("local up --topology topology.yaml"),
    healthy(),
    *allow("all", "use", "manage", "read"),
    prepare("key create eu/acme/orders"),
    # While the preferred node takes over, the placement has no leader to show.
    wait("placement show eu", lambda placement: placement["leader"] == "west"),
    both("local status"),
    both("cluster status"),
    both("placement list"),
    both("placement show eu"),
    fails("placement show us"),
    both("placement verify"),
    both("topology plan topology.yaml"),
    edit_topology(
        "more.yaml",
        "placements:\n",
        "placements:\n  bank: {jurisdictions: [EU], replicas: 3, leaderPreference: [west]}\n",
    ),
    both("topology plan more.yaml"),
    edit_topology("abroad.yaml", "eu: {jurisdictions: [EU]", "eu: {jurisdictions: [US]"),
    fails("topology plan abroad.yaml"),
    fails("topology apply missing.yaml"),
    both("topology apply topology.yaml"),
    as_json("topology apply more.yaml"),
    wait("policy put bank all all.yaml"),
    healthy(),
    as_text(DRILL + " --region north", patient=True),
    healthy(),
    as_json(DRILL + " --region north", patient=True),
    healthy(),
    fails(DRILL + " --region south"),
    misused("drill region-loss --region north --hold 0s"),
    as_text("leadership transfer directory --to north", patient=True),
    as_json("leadership transfer eu --to central", patient=True),
    fails("leadership transfer us"),
    fails("leadership transfer eu --to south"),
    as_text("local kill spare-1"),
    fails("local kill spare-1"),
    both("placement verify", code=1),
    as_json("placement verify --allow-unreachable"),
    as_json("local kill spare-2"),
    as_text("local start spare-1"),
    as_json("local start spare-2"),
    fails("local start south"),
    healthy(),
    as_text("node drain spare-1"),
    as_json("node drain spare-2"),
    fails("node drain south"),
    fails("node rejoin south"),
    prepare("local down"),
    lambda stage: shutil.rmtree(stage.folder / ".local/nodes/spare-2/data"),
    prepare("local up --only west central north spare-1"),
    as_json("node rejoin spare-2", patient=True),
    prepare("local start spare-2"),
    healthy(),
    as_json("local down"),
    as_text("local down"),
]

SECOND = [
    prepare("seal keygen safe.key"),
    configure_seals,
    prepare("local up --no-apply"),
    healthy(),
    both("cluster upgrade --dry-run"),
    as_json("cluster upgrade"),
    both("doctor", patient=True),
    as_json("doctor --without north"),
    both("doctor --without north --without west", code=1),
    both("placement configure eu --epoch-period 7d --backup-retention 30d"),
    both("placement turnover eu --wait"),
    both("placement epochs eu"),
    refused("placement epochs us", "invalidRequest"),
    both("ca status"),
    prepare("ca issue --ca .local/ca --uri {domain}/workload/thief --out thief"),
    both("ca revoke --uri {domain}/workload/{form} --reason left"),
    as_json("ca revoke --cert thief/cert.pem"),
    refused("ca revoke --uri {domain}/operator/admin", "invalidKeyState"),
    misused("ca revoke"),
    both("ca revoked"),
    both("ca unrevoke --uri {domain}/workload/{form}"),
    both(f"seal list {NORTH}"),
    both(f"seal add {{form}} {NORTH}"),
    prepare(f"seal add safe {NORTH}"),
    fails(f"seal add missing {NORTH}"),
    both(f"seal prove json {NORTH}"),
    fails(f"seal prove safe {NORTH}"),
    both(f"seal unlock safe --key safe.key {NORTH}"),
    both(f"seal remove {{form}} {NORTH}"),
    both(f"seal rotate {NORTH}"),
    both("node remove spare-2 --dry-run"),
    as_json("node remove spare-2"),
    refused("node remove south", "keyNotFound"),
    both("node replace north --with spare-1 --dry-run"),
    *lose_disks("north"),
    as_json("node replace north --with spare-1 --abandon north"),
    # The replacement starts a turnover, whose progress the result would show.
    wait("placement epochs eu", lambda epochs: epochs["complete"] and epochs["epochs"][-1]["epoch"] == 4),
    as_json("placement attest-wipe eu north"),
    refused("placement attest-wipe eu west", "keyNotFound"),
]

THIRD = [
    healthy(),
    fails("seal rewrap --data .local/nodes/west/data"),
    as_json("placement configure eu --audit-retention 400d"),
    # The report says whether the silent node was a leader.
    wait("cluster status", lambda status: all(row["leader"] == "west" for row in status["groups"] if row["group"] > 1)),
    as_json(DRILL + " --region north --hard --hold 3s --failed-calls 100000", patient=True),
    both("drill end"),
    fails("placement adopt eu --dry-run"),
]

STORY = Story("nodes", {"0.1": FIRST, "0.2": SECOND, "0.3": THIRD})
