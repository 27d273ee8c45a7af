"""A key is published, pulled and revoked. The script plays the partner's node."""

import json

from cryptography import x509
from cryptography.hazmat.primitives.serialization import Encoding

from recorded_calls.api import Fields
from recorded_calls.callers import PARTNER_DOMAIN, TENANT, Caller
from recorded_calls.recorder import LEADER, Call
from recorded_calls.samples.sample import DAY
from recorded_calls.site import Site
from recorded_calls.stories import play_as_all, with_approval

_CLUSTER = bytes(range(16))
# An ML-KEM key of zeros, and the base point of X25519.
_RECIPIENT = bytes(1184) + b"\x09" + bytes(31)


def publications(site: Site) -> None:
    recorder = site.recorder
    published = {"name": f"safe/{TENANT}/published", "partner": "far"}
    recorder.require("to be published", Call("CreateKey", {"name": published["name"], "exportable": True}))
    actions = ["publishKey", "subscribeKey"]
    right = {"id": "s", "effect": "allow", "principals": [Caller.OWNER.principal], "actions": actions}
    policy = {"placement": "safe", "name": "publisher", "document": json.dumps({"statements": [right]})}
    with_approval(recorder, Call("PutPolicy", policy), "right to publish, ")
    with_approval(recorder, Call("AddPartner", _partner(site)), "with a placement, ")
    with_approval(recorder, Call("PublishKey", {**published, "actions": ["decrypt"], "lease_ms": DAY}))

    pull = {
        "placement": "safe",
        "cluster_id": bytes.fromhex(recorder.send(Call("Describe", {})).reply.cluster_id),
        "subscriber_placement": "far",
        "subscriber_cluster_id": _CLUSTER,
        "serve_plaintext_at": ["EU"],
        "recipient": _RECIPIENT,
        "reports": [{"source": published["name"], "subscription": 1, "wants_versions": True}],
    }
    call = Call("Pull", pull, caller=Caller.PARTNER_NODE)
    if recorder.calls["PublishKey: approved"].reply:
        # The API port admits a new partner a moment after its row is written.
        recorder.play_until_allowed("by the partner's node", call)
    play_as_all(recorder, "after a pull", "ListPublications", {"prefix": "safe/"})
    play_as_all(recorder, "after a pull", "RevokePublication", published)
    with_approval(recorder, Call("AttestPartnerWipe", {"placement": "safe", "partner": "far"}))

    copy = {"name": f"safe/{TENANT}/copy"}
    recorder.play("no link", Call("SubscribeKey", {**copy, "partner": "far", "source": "far/acme/orders"}))
    recorder.play("no link", Call("RemoveSubscription", {**copy, "without_report": True}))
    recorder.play("with a placement", Call("RemovePartner", {"placement": "safe", "name": "far"}))


def _partner(site: Site) -> Fields:
    """Its endpoint is one of our own nodes, which the subscriber's pull does not trust."""
    authority = x509.load_pem_x509_certificate((site.federation.folder / "partner-ca/ca.pem").read_bytes())
    federation = {
        "cluster_id": _CLUSTER.hex(),
        "placement": "far",
        "jurisdictions": ["EU"],
        "serve_plaintext_at": ["EU"],
        "regions": [{"name": "far", "cloud": "aws", "jurisdictions": ["EU"]}],
        "endpoints": [site.recorder.endpoints[LEADER]],
    }
    declaration = {
        "trust_domain": PARTNER_DOMAIN,
        "authorities": [authority.public_bytes(Encoding.DER)],
        "federation": federation,
    }
    return {"placement": "safe", "name": "far", "declaration": declaration, "operated_under": ["EU"]}
