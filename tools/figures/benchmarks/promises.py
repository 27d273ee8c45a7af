"""The measured results of the promises. Each table of their page is a benchmark."""

from collections.abc import Mapping, Sequence

from figures.benchmarks.scenarios import Statement, play
from figures.definitions import PROMISES, README, Benchmark, Passage, Results
from figures.formats import paragraph

_NEEDS = ("deps-chaos", "released")
_GAPS = "Write gap {writesBack}, crypto gap {cryptoGap}."
_LATER_GAPS = "write gap {writesBack}, crypto gap {cryptoGap}."
# A scenario with a violation yields no figures, so these words are true whenever they are written.
_SOUND = "No violation. Write gap {writesBack}."

# The statements of each cell, by the name of its passage.
Cells = Mapping[str, Sequence[Statement]]

_SLOW_NODES = "pause-* grey-processor sync-slow* drill-hard"
_LOSSY_LINKS = "grey-link wan-loss"
_NODES: Cells = {
    "r1": [
        Statement("Write gap {writesBack}", "leader-kill wan-20ms"),
        Statement("({writesBack} in `leader-kill`),", "leader-kill"),
        Statement("crypto gap {cryptoGap}.", "leader-kill wan-20ms"),
        Statement(f"With distant regions: {_LATER_GAPS}", "wan-80ms wan-200ms"),
    ],
    "r2": [Statement(_GAPS, "follower-kill")],
    "r6": [Statement("Ready after {nodeReady}, write gap {writesBack}.", "node-restart")],
    "r8": [Statement("First crypto call answered after {firstCrypto}.", "cold-start* directory-down-restart")],
    "r12": [Statement(_GAPS, "clock-far clock-rates clock-steps")],
    "r16": [
        Statement("Write gap {writesBack} with a link that loses packets,", _LOSSY_LINKS),
        Statement("and {writesBack} otherwise.", _SLOW_NODES),
        Statement("Crypto gap {cryptoGap}.", f"{_LOSSY_LINKS} {_SLOW_NODES}"),
    ],
    "r17": [
        Statement(f"With HSMs: {_LATER_GAPS}", "hsm-away"),
        Statement(f"With key services: {_LATER_GAPS}", "kms-away"),
    ],
    "r18": [Statement(_GAPS, "directory-down*")],
    "r19": [Statement(_GAPS, "many-faults")],
    "etcd": [Statement("{writesBack}", "etcd-leader-kill")],
}

_LOST_REGIONS = "region-loss* clients-cut"
_PARTITIONS = "partition-leader partition-follower partition-long revoked-in-partition"
_REGIONS: Cells = {
    "r3-region": [
        Statement("Write gap {writesBack}", _LOST_REGIONS),
        Statement("({writesBack} in `region-loss-leader`),", "region-loss-leader"),
        Statement("crypto gap {cryptoGap} in other regions and {affectedCryptoGap} in the lost region,", _LOST_REGIONS),
        Statement("Kubernetes gap {kubernetesGap}.", _LOST_REGIONS),
    ],
    "r3-cloud": [Statement(f"{_GAPS} {{failed}}", "cloud-loss")],
    "r3-proxy": [
        Statement("In `proxy-region-loss`, no call failed,", "proxy-region-loss"),
        Statement("and there were as many keys as calls. Write gap {writesBack}.", "proxy-region-loss"),
    ],
    "r3-secrets": [Statement("In `proxy-secrets`, there was no violation. Write gap {writesBack}.", "proxy-secrets")],
    "r4": [
        Statement("Write gap {writesBack},", f"{_PARTITIONS} clock-partition"),
        Statement("or {writesBack} in `majority-loss`, which includes time without any majority.", "majority-loss"),
        Statement("With a `maxStaleness` of 5 s, the minority served for", _PARTITIONS),
        Statement("{minorityServes},", f"{_PARTITIONS} majority-loss"),
        Statement("or for {minorityServes} with a slow clock.", "clock-partition"),
    ],
    "r5": [
        Statement(
            f"For all R5 scenarios: {_LATER_GAPS}",
            "partition-one-way* partition-bridge partition-star partition-flapping",
        )
    ],
}
_REGION_HEADLINE = Statement(
    "Writes paused for {writesBack}, and Encrypt and Decrypt for at most {anyCryptoGap}.", "region-loss-leader"
)

_LOST_HALVES = "two-regions-loss* two-regions-disk-full"
_TWO_REGIONS: Cells = {
    "two-regions": [
        Statement(f"After the loss of a region: {_LATER_GAPS}", _LOST_HALVES),
        Statement("With a link that fails: write gap {writesBack}.", "two-regions-apart two-regions-flapping"),
        Statement("In rolling restarts: write gap {writesBack}.", "two-regions-rolling-restart"),
        Statement(
            "The other rows held without a violation.",
            "two-regions-unchanged two-regions-witness-* two-regions-outdated",
        ),
    ]
}

_DISKS: Cells = {
    "r9": [Statement("Write gap {writesBack}. First crypto call answered after {firstCrypto}.", "power-loss*")],
    "r10": [Statement("First write refused after {refusalAfterFull}.", "disk-full-*")],
    "r11": [Statement(_GAPS, "sync-fails*")],
    "r14": [Statement("Ready after {nodeReady}, write gap {writesBack}.", "disk-replaced*")],
}

_CHANGES: Cells = {
    "r7": [Statement(_GAPS, "rolling-* leadership-moves address-changed node-replaced replica-moved replicas-resized")],
    "r15": [Statement("{failed}", "authority-renewed")],
    "r22": [Statement(f"In {{turnovers}} turnovers: {_LATER_GAPS}", "turnover destruction")],
    "r22-non-voters": [Statement(f"{_GAPS} Up to {{waitingEpochs}} epochs waited for the four.", "non-voters-lost")],
}

_LOAD: Cells = {
    "r20": [Statement("Write gap {writesBack}, `goodput` {goodput}, `ordinaryShare` {ordinaryShare}.", "overload")],
    "r21": [Statement("Done after {stormTime}. The longest call lasted {stormLongestCall}. {failed}", "restart-storm")],
}

_DISASTERS: Cells = {
    "r23-recover": [Statement("Write gap {writesBack}.", "majority-lost")],
    "r23-restore": [Statement("Write gap {writesBack}.", "restore")],
    "r23-fenced": [Statement(_SOUND, "fenced-return")],
    "r23-twice": [Statement(_SOUND, "restore-twice")],
}

_AUDIT: Cells = {
    "r25": [
        Statement("In `audit-rpo`, a region took along at most {auditLoss},", "audit-rpo"),
        Statement("and the slowest record of a use arrived after {auditLag}.", "audit-rpo"),
    ]
}

_PARTNERS: Cells = {
    "r26": [Statement("In `partner-cut`, the partner served for {partnerServes} of the lease.", "partner-cut")],
    "r27": [Statement("In `partner-destruction`, the partner stopped after {partnerLag}.", "partner-destruction")],
}

_CACHES: Cells = {"r28": [Statement("In `cache-churn`, there was no violation.", "cache-churn")]}

_ACCESS: Cells = {
    "revocation-lag": [Statement("Refused everywhere after {revocationLag}.", "revocation-lag")],
    "sovereignty-pull": [Statement("Nothing was obtained.", "sovereignty-pull")],
}

_DRILL = Statement(
    "The median write gap was {pausedRTO} in the pauses. The drills reported a median RTO of {drillRTO}, "
    "and the median write gap in the killed drills was {killedDrillRTO}.",
    "drill-hard",
)


def _cell(name: str, statements: Sequence[Statement], page: str = PROMISES) -> Passage:
    def render(results: Results) -> str:
        return " ".join(statement.render(results) for statement in statements)

    return Passage(name, page, render, is_phrase=True)


def _table(topic: str, minutes: float, cells: Cells, *others: Passage) -> Benchmark:
    """The passage below the table has only the missed bounds, the commit and the hardware."""
    name = f"promises-{topic}"
    scenarios = sorted(
        {one for statements in cells.values() for statement in statements for one in statement.scenarios}
    )
    passages = [*(_cell(cell, statements) for cell, statements in cells.items()), Passage(name, PROMISES, lambda _: "")]
    return Benchmark(name, minutes, [play(scenario) for scenario in scenarios], [*passages, *others], _NEEDS)


_DRILL_PASSAGE = Passage("drill", "docs/design/chaos.md", lambda results: paragraph(_DRILL.render(results)))

_HEADLINES = {"regions": [_cell("region-headline", [_REGION_HEADLINE], README)]}
# The topic, the minutes and the cells of each table.
_TABLES = [
    ("nodes", 24, _NODES),
    ("regions", 13, _REGIONS),
    ("two-regions", 8, _TWO_REGIONS),
    ("disks", 5, _DISKS),
    ("changes", 7, _CHANGES),
    ("load", 1.5, _LOAD),
    ("disasters", 4, _DISASTERS),
    ("audit", 0.5, _AUDIT),
    ("partners", 3, _PARTNERS),
    ("caches", 1, _CACHES),
    ("access", 2, _ACCESS),
]

STATEMENTS = [statement for _, _, cells in _TABLES for statements in cells.values() for statement in statements]
ALL = [
    *(_table(topic, minutes, cells, *_HEADLINES.get(topic, [])) for topic, minutes, cells in _TABLES),
    Benchmark("drill", 2, [play("drill-hard")], [_DRILL_PASSAGE], _NEEDS),
]
