"""What a KMIP client sees when its key is disabled, its binding is removed, or its holder has no quorum."""

import os
import uuid

import pytest
from kmip_messages import ACTIVE, Client, Enum, KMIPError, Tag, fields, name

from local_federation import wait_for

GCM = fields(BlockCipherMode=Enum(9))


def refusal(call):
    """Returns why the call fails, or None if it succeeds."""
    try:
        call()
    except KMIPError as error:
        return str(error)
    except OSError:
        return "closed"
    return None


def test_a_disabled_key_keeps_its_state_and_name_and_does_nothing_until_it_is_enabled(kmip_site):
    caller = kmip_site.caller()
    federation = kmip_site.federation
    federation.allow(placement="eu", tenant=caller.tenant, actions=["manage", "read"])
    with kmip_site.connect(caller) as connection:
        client = Client(connection)
        key = os.urandom(32)
        made = client.activate(client.register(key, name("disk")))
        common = {"UniqueIdentifier": made, "CryptographicParameters": GCM}
        box = client.call("Encrypt", **common, Data=b"order 7")
        uses = [
            lambda: client.get(made),
            lambda: client.call("Encrypt", **common, Data=b"order 8"),
            lambda: client.call("Decrypt", *box.value[1:], **common),
        ]
        path = f"eu/{caller.tenant}/kmip-{uuid.UUID(made).hex}"

        federation.claviger("key", "disable", path)
        wait_for("the holder has applied the change", lambda: refusal(uses[0]))
        for use in [*uses, lambda: client.activate(made)]:
            with pytest.raises(KMIPError, match=r"PermissionDenied: .*disabled"):
                use()
        assert (client.locate(name("disk")), client.values(made, "State")) == ([made], [ACTIVE])

        federation.claviger("key", "enable", path)
        assert (uses[0](), uses[2]()[Tag.Data]) == (key, b"order 7")


def test_a_removed_binding_ends_open_connections_and_refuses_new_ones(kmip_site):
    caller = kmip_site.caller()
    neighbour = kmip_site.caller(tenant=caller.tenant)
    with kmip_site.connect(caller) as first, kmip_site.connect(caller, "eu-north") as second:
        made = Client(first).create()
        key = Client(second).get(made)
        kmip_site.federation.claviger("kmip", "unbind", "eu", caller.name)
        assert (first.recv(1), second.recv(1)) == (b"", b"")

    def get(who):
        with kmip_site.connect(who) as connection:
            return Client(connection).get(made)

    assert refusal(lambda: get(caller)).startswith(("AuthenticationNotSuccessful", "closed"))
    assert get(neighbour) == key


def test_without_a_quorum_a_holder_gives_what_it_has_and_never_says_that_something_is_missing(own_kmip_site):
    site = own_kmip_site
    caller = site.caller()
    with site.connect(caller, "eu-north") as connection:
        client = Client(connection)
        key = os.urandom(32)
        made = client.register(key, name("disk"), ("Object Group", "disks"))
        assert client.get(made) == key
        site.federation.kill("eu-west", "eu-central")

        assert (client.locate(name("disk")), client.get(made)) == ([made], key)
        for call in [
            lambda: client.locate(name("other")),
            lambda: client.locate(("Object Group", "disks")),
            lambda: client.get(str(uuid.uuid4())),
            # Another holder may have activated the key.
            lambda: client.call("Encrypt", UniqueIdentifier=made, CryptographicParameters=GCM, Data=b"x"),
            client.create,
        ]:
            with pytest.raises(KMIPError, match=r"GeneralFailure: (noLeader|stale|outcomeUnknown): "):
                call()
        late = wait_for("the holder is stale", lambda: refusal(lambda: client.get(made)))
        assert late.startswith("GeneralFailure: stale: ")

    site.federation.start("eu-west")
    with site.connect(caller, "eu-north") as connection:
        client = Client(connection)
        wait_for("the holder serves again", lambda: not refusal(lambda: client.locate(name("other"))))
        assert (client.locate(name("other")), client.get(made)) == ([], key)
