"""The samples of policies, approvals, aliases, cluster records, credentials, KMIP bindings, grants and limits."""

from recorded_calls.api import Fields
from recorded_calls.callers import TENANT, Caller
from recorded_calls.cryptography_of_callers import vote
from recorded_calls.samples.sample import DOCUMENT, NOBODY, YEAR_2999, Names, Sample, of_placement
from recorded_calls.scene import Scene

# It needs only a version that no key has, so that its record refuses no later call.
_INSPECTION: Fields = {"began": 1, "counts": [{"resource": "secrets", "version": 999, "objects": 1}]}


def _policy_to_delete(scene: Scene) -> Fields:
    scene.prepare("PutPolicy", placement=scene.home, name=scene.word, document=DOCUMENT)
    return {"placement": scene.placement, "name": scene.word}


def _grant(key: str) -> Fields:
    return {"key": key, "grant": {"principal": NOBODY, "actions": ["encrypt"], "expires": YEAR_2999}}


def _grant_to_revoke(scene: Scene) -> Fields:
    key = scene.own_key()
    created = scene.prepare("CreateGrant", **_grant(key))
    return {"key": key, "id": created.grants[0].id if created else "0" * 32}


def _alias(scene: Scene) -> Fields:
    return {"name": scene.new_name(), "key": scene.spare_key()}


def _alias_to_remove(scene: Scene) -> Fields:
    scene.prepare("SetAlias", **_alias(scene))
    return {"name": scene.new_name()}


def _cluster(scene: Scene) -> Fields:
    described = scene.prepare("DescribeKey", name=scene.spare_key())
    key_id = described.key.id if described else bytes(16)
    return {"placement": scene.placement, "key_id": key_id, "cluster": scene.word}


def _cluster_record(scene: Scene) -> Fields:
    return {**_cluster(scene), **_INSPECTION}


def _cluster_to_forget(scene: Scene) -> Fields:
    cluster = _cluster(scene)
    recorded = scene.prepare("RecordCluster", **cluster, **_INSPECTION)
    return {**cluster, "expected_revision": recorded.record.revision if recorded else 1}


def _user(scene: Scene) -> Fields:
    return {"scope": f"{scene.placement}/{TENANT}", "user": "shop"}


def _limit(scene: Scene) -> Fields:
    return {"placement": scene.placement, "limit": {"scope": "tenant", "subject": TENANT, "rate": 9999, "burst": 9999}}


def _limit_to_remove(scene: Scene) -> Fields:
    scene.prepare("SetLimit", **_limit(scene))
    return _limit(scene)


def _binding(scene: Scene) -> Fields:
    principal = f"{NOBODY}-{scene.word}"
    return {"placement": scene.placement, "name": scene.word, "tenant": TENANT, "principal": principal}


def _binding_to_remove(scene: Scene) -> Fields:
    scene.prepare("BindKmipCaller", **_binding(scene))
    return {"placement": scene.placement, "name": scene.word}


ACCESS = {
    "PutPolicy": Sample(
        Names.PLACEMENT, lambda s: {"placement": s.placement, "name": "one", "document": DOCUMENT}, {"document": "a: ["}
    ),
    "GetPolicy": of_placement(name="all", flaw={"name": "Bad Name"}),
    "ListPolicies": of_placement(flaw={"of_federation": True}),
    "DeletePolicy": Sample(Names.PLACEMENT, _policy_to_delete, {"name": "Bad Name"}),
    "ExplainPolicy": Sample(
        Names.KEY,
        lambda s: {"key": s.spare_key(), "identity": Caller.TENANT.principal, "action": "encrypt"},
        {"action": "fly"},
    ),
    "CheckPolicy": of_placement(name="one", document=DOCUMENT, flaw={"document": "a: ["}),
    "SetApprovers": of_placement(flaw={"threshold": 2}),
    "ListApprovals": of_placement(flaw={"id": b"junk"}),
    "Vote": Sample(Names.PLACEMENT, lambda s: vote(s.placement, bytes(32)), {"signature": b"junk"}),
    "AdoptRule": of_placement(),
    "SetAlias": Sample(Names.KEY, _alias, {"key": "no name"}),
    "ListAliases": Sample(Names.PLACEMENT, lambda s: {"prefix": f"{s.placement}/{TENANT}/"}, {"key": "no name"}),
    "RemoveAlias": Sample(Names.NEW_KEY, _alias_to_remove, {"name": "no name"}),
    "RecordCluster": Sample(Names.PLACEMENT, _cluster_record, {"cluster": "no name"}),
    "ListClusterRecords": of_placement(flaw={"page_token": b"short"}),
    "ForgetCluster": Sample(Names.PLACEMENT, _cluster_to_forget, {"cluster": "no name"}),
    "CreateCredential": Sample(Names.PLACEMENT, _user, {"user": "no name"}),
    "ListCredentials": Sample(Names.PLACEMENT, _user, {"user": "no name"}),
    "RevokeCredentials": Sample(Names.PLACEMENT, _user, {"user": "no name"}),
    "BindKmipCaller": Sample(Names.PLACEMENT, _binding, {"name": "no name"}),
    "ListKmipBindings": of_placement(flaw={"page_token": "no name"}),
    "UnbindKmipCaller": Sample(Names.PLACEMENT, _binding_to_remove, {"name": "no name"}),
    "RevokeName": of_placement(subject=f"{NOBODY}-revoked", flaw={"subject": "no name"}),
    "UnrevokeName": of_placement(subject=f"{NOBODY}-revoked", flaw={"subject": "no name"}),
    "ListRevokedNames": of_placement(flaw={"page_token": "no name"}),
    "DescribeReach": Sample(Names.KEY, lambda s: {"name": s.spare_key(), "change": 1}, {"change": 0}),
    "CreateGrant": Sample(Names.KEY, lambda s: _grant(s.own_key()), {"grant": {"actions": ["fly"]}}),
    "ListGrants": Sample(Names.KEY, lambda s: {"key": s.spare_key()}, {"page_token": b"junk"}),
    "RevokeGrant": Sample(Names.KEY, _grant_to_revoke, {"id": "Bad Name"}),
    "SetLimit": Sample(Names.PLACEMENT, _limit, {"limit": {"scope": "galaxy"}}),
    "ListLimits": of_placement(),
    "RemoveLimit": Sample(Names.PLACEMENT, _limit_to_remove, {"limit": {"scope": "galaxy"}}),
}
