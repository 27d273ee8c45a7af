"""Lists what differs between two runs of the same programs, besides times and random bytes.

Nodes write log entries and audit records by their own timers. So every position in a log varies, and with it the size
of everything that contains a position. Elections vary too, and with them the marks of terms and their number.
"""

import re

VARIES = "<varies>"

# These fields of replies are left out, because even whether they are set varies.
DROPPED_FIELDS = {
    *("Group.freshness_milliseconds", "Replica.match", "Placement.leader", "Node.health"),
    # It follows the turnovers that destructions start, and is zero until the first one ends.
    "HeldEpoch.wiped_through",
}

# Of these fields of replies, a recording keeps only that they are set.
MASKED_FIELDS = {
    *("Group.leader", "Group.term", "Group.commit", "Group.applied", "Group.last_term", "Group.last_index"),
    *("RestoreState.attempt", "RestoreState.term", "RestoreState.index"),
    *("RecoverResponse.Survivor.last_term", "RecoverResponse.Survivor.last_index", "RecoverResponse.Survivor.commit"),
    *("Trail.root", "Trail.marks", "TrailPlace.mark", "TrailPlace.number", "TrailPlace.index", "History.branches"),
    *("ReadAuditResponse.next", "ReadAuditResponse.last", "PruneAuditResponse.last"),
    *("AuditHeadsResponse.Head.statement", "AuditHeadsResponse.Head.signature"),
    *("ChunkResponse.chunk", "ReadReportResponse.size"),
    *("Endpoint.port", "NodeStatusResponse.isolated_seconds"),
    *("Disk.free_bytes", "Disk.total_bytes", "Host.open_descriptors"),
    # Destructions start turnovers, which replace the epochs that a node holds.
    "HeldEpoch.epochs",
    # These are positions in the owner's log, or follow from the date.
    *("PullResponse.Answer.term", "PullResponse.Answer.index", "PullRevision.publication"),
    # It follows the node's timer.
    "EndSilenceResponse.silent_milliseconds",
    # A node draws it.
    "ClusterRecord.revision",
    # They cover the federation's authority, which each run makes anew.
    *("PartnerDeclaration.authorities", "DescribeAsPartnerResponse.fingerprint"),
    # The version also says whether the build is optimized.
    "NodeStatusResponse.version",
}

# The turnover has begun by the time of the reply, or not yet.
DROPPED_FIELDS_OF_METHODS = {("RequestTurnover", "Epochs.epochs"), ("RequestTurnover", "Epochs.complete")}

# These fields of replies begin with a JSON document, which is recorded without the following members.
DOCUMENT_FIELDS = {
    *("BackupSession.manifest", "ReadReportResponse.data"),
    *("SignReceiptResponse.document", "SignDrillReportResponse.document"),
}
MASKED_MEMBERS = {"term", "index", "logIndex", "chunks", "signature"}

# The audit records of these methods count the bytes of a chunk or a report.
METHODS_WITH_VARYING_SIZES = {"ReadChunk", "WriteChunk", "WritePartialChunk", "ReadReport"}

MASKED_TEXTS = [
    (re.compile(pattern), replacement)
    for pattern, replacement in (
        (r"-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----", "<certificate>"),
        (r"file://[^/]+", "file://<host>"),
        (r"127\.0\.0\.1:\d+", "<address>"),
        (r"\d{4}-?\d\d-?\d\dT[\d:.-]+Z", "<time>"),
        (r"[\d.]+ \w+ of [\d.]+ \w+ are free", f"{VARIES} are free"),
        (r"may be open, \d+ are", f"may be open, {VARIES} are"),
        (r"\d+ (s|min) ago", f"{VARIES} ago"),
        (r"the backup has \d+ chunks", f"the backup has {VARIES} chunks"),
        # The place of a write in an audit record. The separator tells the directory from a placement.
        (r"\b[0-9a-f]{32}([:/])[0-9a-f]{32}\.\d+\.\d+", r"<root>\1<place>"),
        (r"\b(try again in|retry in|at index|from entry|nonce:|peerPort:|apiPort:|metricsPort:) \d+", rf"\1 {VARIES}"),
        (r"\b(records|records from) \d+ to \d+", rf"\1 {VARIES}"),
    )
]
