"""The samples of the audit log, reports, backups and the federation."""

import json

from recorded_calls.api import Fields
from recorded_calls.callers import TENANT
from recorded_calls.samples.sample import DAY, NOBODY, Names, Sample, fixed, of_placement
from recorded_calls.scene import Scene

_DRILL = {
    "isHard": True,
    "scope": "region",
    "name": "d",
    "nodes": ["d"],
    "started": 1,
    "end": 2000,
    "outage": {"from": 0, "until": 1000},
    "objectives": {"recoveryTime": 1, "cryptoGap": 1, "requiresExporter": False},
    **{name: [] for name in ("probes", "placements", "unexported", "events", "problems")},
}
_UNKNOWN_SESSION = bytes(16)


def _report(scene: Scene) -> Fields:
    return {"placement": scene.placement, "kind": "residency", "format": "json", "tenant": TENANT}


def _report_to_read(scene: Scene) -> Fields:
    created = scene.prepare("CreateReport", **_report(scene))
    if created:
        scene.read_report(created.id, as_owner=True)
    return {"placement": scene.placement, "id": created.id if created else bytes(16)}


def _audit_query(scene: Scene) -> Fields:
    conditions = {"action": "encrypt", "tenant": TENANT, "key_name": "aes-active"}
    return {"placement": scene.placement, "limit": 1, "conditions": conditions, "jurisdictions": ["EU"]}


def _backup(scene: Scene) -> Fields:
    return {"placement": scene.placement, "manifest_format": 2, **scene.site.backup_places()}


def _rehearsal(**fields: object) -> Sample:
    return Sample(
        Names.PLACEMENT, lambda s: {"manifest": s.manifest(), "rehearsal": True, **fields}, {"shares": [b"?"]}
    )


EVIDENCE = {
    "ReadAudit": Sample(Names.PLACEMENT, _audit_query, {"conditions": {"actions": ["fly"]}}),
    "AuditHeads": of_placement(fresh=True),
    "PruneAudit": fixed(before=1, older_than_ms=9000 * DAY),
    "CreateReport": Sample(Names.PLACEMENT, _report, {"kind": "gossip"}),
    "ReadReport": Sample(Names.PLACEMENT, _report_to_read, {"offset": 1 << 40}),
    "ListReportKeys": of_placement(),
}

BACKUPS = {
    "DescribeBackups": of_placement(),
    "SetCustodians": Sample(
        Names.PLACEMENT,
        lambda s: {"placement": s.placement, "custodians": s.site.custodians, "threshold": 2},
        {"threshold": 9},
    ),
    "SetDestination": of_placement(location="file:///elsewhere", jurisdictions=["EU"], flaw={"location": ""}),
    "ConfirmShareWipe": of_placement(check_value=bytes(16), custodian=NOBODY, flaw={"check_value": b"junk"}),
    "ReportShares": of_placement(present_shares=[bytes(16)], flaw={"present_shares": [b"junk"]}),
    "DeclareBackupInterval": of_placement(interval_ms=DAY, flaw={"interval_ms": -1}),
    "DescribeBackupRetention": of_placement(),
    "BeginBackup": Sample(Names.PLACEMENT, _backup, {"location": "file:///unsigned"}),
    "ReadChunk": fixed(session=_UNKNOWN_SESSION),
    "FinishBackup": fixed(session=_UNKNOWN_SESSION),
    "GetReleaseKey": of_placement(),
    "BeginRestore": _rehearsal(),
    "StartRestore": _rehearsal(),
    "StartPartialRestore": _rehearsal(tenant=TENANT),
    "WriteChunk": fixed(session=_UNKNOWN_SESSION),
    "WritePartialChunk": fixed(session=_UNKNOWN_SESSION),
    "FinishRestore": fixed(session=_UNKNOWN_SESSION),
    "DescribeRestore": of_placement(),
    "AbandonRestore": of_placement(attempt=1),
    "RepeatChanges": of_placement(attempt=1, flaw={"changes": ["junk"]}),
    "FinishRedo": of_placement(attempt=1),
    "OpenPlacement": of_placement(attempt=1),
    "ForgoRestore": of_placement(),
    "StartEmpty": of_placement(),
    "DescribeHistory": of_placement(),
    "NoteBackup": Sample(
        Names.PLACEMENT, lambda s: {"placement": s.placement, "manifest": s.manifest()}, {"manifest": b"junk"}
    ),
    "RepeatWrites": of_placement(flaw={"writes": [{"steps": ["junk"]}]}),
    "AcknowledgeWarnings": of_placement(flaw={"warnings_raised": 9}),
    "AwaitSources": of_placement(attempt=1),
    "Conclude": of_placement(attempt=1),
    "StartMerge": of_placement(source="a/R", rehearsal=True, flaw={"source": "?"}),
    "MergeChunk": fixed(session=_UNKNOWN_SESSION),
    "DiscardSource": of_placement(source="B", rehearsal=True, flaw={"source": "?"}),
    "Recover": of_placement(flaw={"fenced_node": "x"}),
}

FEDERATION = {
    "Describe": fixed(),
    "ApplyTopology": Sample(Names.NOTHING, lambda s: {"topology": s.site.recorder.topology}, {"topology": "a: ["}),
    "RemoveNode": fixed(node="d", dry_run=True, flaw={"node": "x"}),
    "Inventory": fixed(),
    "NodeStatus": fixed(),
    "TransferLeadership": Sample(
        Names.NOTHING, lambda s: {"group": s.site.groups["eu"], "target_node": "a"}, {"target_node": "x"}
    ),
    "DrainNode": fixed(node="x"),
    "RejoinNode": fixed(node="b", flaw={"node": "x"}),
    "FenceNode": fixed(node="x"),
    "IsolateNode": fixed(node="a", seconds=0, flaw={"seconds": 9999}),
    "PrepareSilence": fixed(node="a", drill=bytes(16), nodes=["b", "c"], milliseconds=1000, flaw={"milliseconds": 0}),
    "BeginSilence": fixed(drill=bytes(16)),
    "EndSilence": fixed(),
    "SignDrillReport": fixed(
        placement="eu", format="json", measurements=json.dumps(_DRILL).encode(), flaw={"format": "x"}
    ),
    "UpgradeCluster": fixed(),
    "Revoke": fixed(subject=NOBODY, reason="left", flaw={"subject": "junk"}),
    "Unrevoke": fixed(subject=NOBODY, flaw={"subject": "junk"}),
    "ListRevocations": fixed(),
    "CertificateStatus": fixed(),
    "RehearseRevocations": fixed(subjects=[NOBODY], flaw={"subjects": ["junk"]}),
    "Check": fixed(flaw={"service": "junk"}),
    "Watch": fixed(),
}
