"""The differences from a release that later releases have shipped, and that therefore stay.

Each is also in docs/reference/compatibility.md. A difference from the newest release breaks its promise, unless it only
begins when an operator raises the feature level: mend the program.
"""

from promises.comparison import ABSENT, COLUMNS, EXIT_CODE
from promises.judgement import Change, Known, Phrase, Shape, Upgraded
from promises.stage import TRACEPARENT

# The nodes cause the difference, so a release's own command line shows it too.
AT_NODES = (Upgraded.ALL, Upgraded.NODES)
# The release's command line meets what later programs have written.
OLD_COMMAND_LINE = (Upgraded.NODES,)
SHOW_A_KEY = ["key create", "key show", "key tag", "key rotate", "key disable", "key enable"]

RELEASED_IN_0_2 = [
    Known(
        "JSON says null for what is absent.",
        ["0.1"],
        [*SHOW_A_KEY, "key list"],
        [Change(".versions[].destroyAfter", "-", None), Change("[].versions[].destroyAfter", "-", None)],
    ),
    Known(
        "The dates of a version stand in the order of its life.",
        ["0.1"],
        SHOW_A_KEY,
        [Phrase(COLUMNS, "DESTROYED AFTER", "DEACTIVATED, COMPROMISED, DESTROYED AFTER, DESTROYED, EXPIRES")],
    ),
    Known(
        "Policies have a time from feature level 2.",
        ["0.1"],
        ["policy put", "policy get"],
        [Change(".changed", "-", "<now+0 days>"), Change("[].changed", "-", "<now+0 days>")],
        AT_NODES,
    ),
    Known(
        "A policy is printed as it is stored, without a further line feed.",
        ["0.1"],
        ["policy get eu json"],
        [Phrase(".", "\n\n", "\n")],
    ),
    Known(
        "Version 0.1 ignored --generation here, and overwrote a concurrent change.",
        ["0.1"],
        ["key tag eu/acme/tagged tier=lead --generation 99"],
        [Change(EXIT_CODE, 0, 1)],
        AT_NODES,
    ),
    Known(
        "Each cause of a failed connection has its own sentence.",
        ["0.1"],
        ["placement verify"],
        [
            Phrase(
                ".verdict.gaps[]",
                "nobody knows what it holds: unreachable: no connection",
                "what it holds is unknown: unreachable: 127.0.0.1:<port 7204>: nothing listens there",
            )
        ],
    ),
]

RELEASED_IN_0_3 = [
    Known(
        "A search that no record can meet is wrong usage, so that a typing error does not look like a clean log.",
        ["0.2"],
        ["audit search eu --principal nobody", "audit search eu --action juggle", "audit search eu --outcome fine"],
        [Change(EXIT_CODE, 0, 2)],
    ),
    Known(
        "An authority of another trust domain is refused. Its callers come in as partners.",
        ["0.2"],
        ["ca trust --identity till-json --add ca-bank/ca.pem"],
        [Change(EXIT_CODE, 0, 1)],
    ),
    Known(
        "Backups are ordered by their history, which the list shows before the column of free text.",
        ["0.2"],
        ["backup list"],
        [Phrase(COLUMNS, "EPOCHS, PROBLEM", "EPOCHS, GENERATION, TERM, INDEX, PROBLEM, BRANCH")],
    ),
    Known(
        "A backup has a chunk with the federation's revocations, policies and topology, and one with its trail.",
        ["0.2"],
        ["backup create"],
        [Change(".chunks", 5, 7)],
    ),
    Known(
        "A key has the same state everywhere, and its destruction counts for more than its being disabled.",
        ["0.2"],
        ["key list eu/old", "report keys"],
        [
            Change("[].state", "disabled", "pending destruction"),
            Change(".keys[].state", "scheduled for destruction", "pending destruction"),
            Change(".retiredVersions[].state", "scheduled for destruction", "pending destruction"),
        ],
        AT_NODES,
    ),
    Known(
        "The sentences of reports name the new checks, states and ways in which a key can leave.",
        ["0.2"],
        ["report residency", "report keys", "report access", "report crypto-inventory"],
        [
            Phrase(
                ".notes.findings",
                "epochKeyMissing, sharesNotWiped, backupOverdue, formerHolderNotWiped, backupTooOld",
                "cloudHasMajority, epochKeyMissing, sharesNotWiped, backupOverdue, formerHolderNotWiped, backupTooOld, "
                "partnerOutside, partnerNotWiped",
            ),
            Phrase(".notes.keys", "imported or exportable", "imported, exported, releasable or shared with partners"),
            Phrase(".notes.keys", "a use or its export", "a use, its export, its publication or its release"),
            Phrase(".controls[].evidence", "exportable: 2", "exportable: 2; releasable: 0"),
            Phrase(".controls[].evidence", "scheduled for", "archived: 0; compromised: 2; expired: 0; pending"),
        ],
        AT_NODES,
    ),
    Known(
        "Sentences for people were reworded.",
        ["0.2"],
        ["doctor", "placement verify"],
        [
            Phrase(".verdict.gaps[]", "nobody knows what it holds", "what it holds is unknown"),
            Phrase(".findings.certificate[].text", "ends in", "expires in"),
            Phrase(".findings.certificate[].advice", "makes a new one", "creates a new identity"),
            Phrase(".findings.disk[].text", "grows on the disk of", "is on the same disk as"),
            Phrase(".findings.disk[].advice", "a disk of its own", "a separate disk"),
            Phrase(".findings.loss[].text", "went now", "failed now"),
            Change(
                ".findings.loss[].text",
                "if it went now, no majority would be left in directory, eu, bank",
                "if it failed now, no majority would be left in directory, bank, eu",
            ),
            Change(
                ".findings.loss[].advice",
                "to survive that, put most voters of each group elsewhere by 'claviger topology apply'",
                "to survive that failure, use 'claviger topology apply' to put most voters of each group elsewhere",
            ),
        ],
    ),
    Known(
        "At feature level 5, later programs write manifests of format 2, which the command line of 0.2 cannot read.",
        ["0.2"],
        ["backup verify eu --from vault/colleague", "backup list eu --from vault/colleague"],
        [
            Change(EXIT_CODE, 0, 1),
            Change("[].problem", None, "backup <backup>: the manifest is of a format that this version does not know"),
            Change("[].time", "<now+0 days>", None),
            Change("[].keys", 1, None),
            Change("[].epochs[]", 2, ABSENT),
        ],
        OLD_COMMAND_LINE,
    ),
    Known(
        "The command line of 0.2 refuses a later program's export in which a record has the field of a trace.",
        ["0.2"],
        ["audit verify --file colleague.jsonl"],
        [Change(EXIT_CODE, 0, 1)],
        OLD_COMMAND_LINE,
    ),
    Known(
        "A record stores its trace behind the door, and the command line of 0.2 prints both as one.",
        ["0.2"],
        ["audit search", "audit tail"],
        [
            Change("[].door", "native", f"native {TRACEPARENT}"),
            Change("[].unmapped.door", "native", f"native {TRACEPARENT}"),
        ],
        OLD_COMMAND_LINE,
    ),
]

LEVELS = (".featureLevel", ".formerLevel", ".nodes[].featureLevel")
MARKED_DOOR = r"native @[0-9a-f]{32}:[0-9a-f]{32}\.\d+\.\d+ disable [0-9a-f]{32}"

# These follow from a new feature level, so they are the only differences that the newest release may have.
FEATURE_LEVEL_6 = [
    *(
        Known(
            "A new federation has the highest feature level.",
            [release],
            ["cluster upgrade", "doctor"],
            [
                *(Change(place, level, 6) for place in LEVELS),
                Phrase(".findings.version[].text", f"level {level}", "level 6"),
            ],
        )
        for release, level in [("0.2", 4), ("0.3", 5)]
    ),
    Known(
        "A backup has a chunk with its trail.",
        ["0.3"],
        ["backup create", "backup init"],
        [Change(".chunks", 6, 7), Phrase(".checks[]", "6 chunks", "7 chunks")],
        AT_NODES,
    ),
    Known(
        "A backup of format 1 has that chunk too.",
        ["0.2"],
        ["backup create"],
        [Change(".chunks", 5, 6)],
        OLD_COMMAND_LINE,
    ),
    Known(
        "Later programs write manifests of format 3, which the command line of 0.3 cannot read.",
        ["0.3"],
        ["backup verify eu --from vault/colleague", "backup list eu --from vault/colleague"],
        [
            Change(EXIT_CODE, 0, 1),
            Change("[].problem", None, "backup <backup>: the manifest is of a format that this version does not know"),
            Change("[].time", "<now+0 days>", None),
            Change("[].keys", 1, None),
            Change("[].epochs[]", 2, ABSENT),
            Change("[].cluster", "172c6be7ec7109629ab8ffbe6a4bfd23", None),
            Change("[].generation", 0, None),
            *(Change(place, "<number>", None) for place in ("[].term", "[].index")),
        ],
        OLD_COMMAND_LINE,
    ),
    *(
        Known(
            "A record stores its mark behind the door, as it does its trace, and a release prints both as one.",
            [release],
            ["audit search eu --node west --action disableKey"],
            [Shape("[].door", "native", door)],
            OLD_COMMAND_LINE,
        )
        for release, door in [("0.2", f"{MARKED_DOOR}( {TRACEPARENT})?"), ("0.3", MARKED_DOOR)]
    ),
    Known(
        "The command line of 0.3 refuses a later program's export in which a record has the fields of a mark.",
        ["0.3"],
        ["audit verify --file colleague.jsonl"],
        [Change(EXIT_CODE, 0, 1)],
        OLD_COMMAND_LINE,
    ),
]

KNOWN = RELEASED_IN_0_2 + RELEASED_IN_0_3 + FEATURE_LEVEL_6
