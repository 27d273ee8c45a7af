"""Dates, usage masks and Re-key: the rights that they need, and that no protocol gets around them."""

import base64
import time
from contextlib import contextmanager

import pytest
from aws_site import refused as refused_by_aws
from aws_site import three_nodes
from kmip_messages import (
    ACTIVE,
    DEACTIVATED,
    DECRYPT,
    ENCRYPT,
    PRE_ACTIVE,
    SIGN,
    V20,
    VERIFY,
    Client,
    Date,
    Enum,
    Interval,
    KMIPError,
    Tag,
    batch_item,
    fields,
    from_now,
    name,
    outcomes,
    refused,
)
from kmip_site import ALL_RIGHTS
from kmip_tenant import new_tenant
from vault_site import VaultSite

from local_federation import wait_for

CBC, GCM = fields(BlockCipherMode=Enum(1)), fields(BlockCipherMode=Enum(9))
REPLACEMENT, REPLACED = Enum(0x106), Enum(0x107)
LATER = Date(4_000_000_000)
ACTIVE_NOW = ("Activation Date", Date(1000))


@pytest.fixture
def acme(kmip_site):
    with new_tenant(kmip_site) as tenant:
        yield tenant


@contextmanager
def colleague(tenant, **limits):
    """Yields another client of the tenant."""
    with tenant.site.connect(tenant.site.caller(tenant=tenant.caller.tenant, **limits)) as connection:
        yield Client(connection)


def seal(client, identifier):
    return client.call("Encrypt", UniqueIdentifier=identifier, CryptographicParameters=GCM, Data=b"order 7")


def unseal(client, box):
    return client.call("Decrypt", *box.value, CryptographicParameters=GCM)[Tag.Data]


def link(kind, identifier):
    return tuple(fields(LinkType=kind, LinkedObjectIdentifier=identifier))


# Dates


def test_a_key_becomes_active_and_is_deactivated_when_its_dates_come(acme):
    client = acme.client
    made = client.rekey(client.create(), Offset=Interval(3))
    with refused("PermissionDenied"):
        seal(client, made)
    wait_for("the key is active", lambda: client.values(made, "State") == [ACTIVE])
    box = seal(client, made)
    assert acme.json(f"key show {acme.key(made)}")["state"] == "active"
    with refused("PermissionDenied"):
        client.destroy(made)

    end = from_now(2)
    client.add(made, "Deactivation Date", end)
    wait_for("the key is deactivated", lambda: client.locate(("State", Enum(DEACTIVATED))) == [made])
    assert time.time() >= int(end.seconds) and client.values(made, "Deactivation Date") == [int(end.seconds)]
    assert unseal(client, box) == b"order 7" and acme.json(f"key show {acme.key(made)}")["state"] == "deactivated"
    for attempt in (
        lambda: seal(client, made),
        lambda: client.activate(made),
        lambda: client.modify(made, "Deactivation Date", LATER),
    ):
        with refused("PermissionDenied"):
            attempt()
    client.destroy(made)


def test_the_dates_of_protecting_and_processing_limit_one_use_each_and_never_get(acme):
    client = acme.client
    made = client.create(ACTIVE_NOW, ("Process Start Date", LATER))
    box = seal(client, made)
    with refused("PermissionDenied"):
        unseal(client, box)
    assert client.get(made)
    client.modify(made, "Process Start Date", Date(2000))
    client.add(made, "Protect Stop Date", Date(3000))
    assert unseal(client, box) == b"order 7" and client.get(made)
    with refused("PermissionDenied"):
        seal(client, made)
    for attribute in ("Process Start Date", "Protect Stop Date"):
        with refused("PermissionDenied"):
            client.modify(made, attribute, LATER)


@pytest.mark.parametrize(
    ("attribute", "action"),
    [
        ("Activation Date", "enableKey"),
        ("Process Start Date", "enableKey"),
        ("Protect Stop Date", "deactivateKey"),
        ("Deactivation Date", "deactivateKey"),
    ],
)
def test_a_date_needs_the_right_of_the_change_that_it_causes(acme, attribute, action):
    made = acme.client.create()
    others = {"createKey", "tagKey", "enableKey", "deactivateKey"} - {action}
    with colleague(acme, actions=sorted(others)) as client:
        for attempt in (
            lambda: client.create((attribute, LATER)),
            lambda: client.rekey(made, (attribute, LATER)),
            lambda: client.add(made, attribute, LATER),
        ):
            with pytest.raises(KMIPError, match=f"^PermissionDenied: .*{action}"):
                attempt()
    with colleague(acme, actions=[action]) as client:
        client.add(made, attribute, LATER)
    records = acme.site.claviger(f"audit search eu --tenant {acme.caller.tenant} --action {action} --format json")
    assert f"{attribute} 2096-10-02T07:06:40.000Z" in records.text


def test_stopping_a_key_that_opens_until_a_later_date_needs_the_right_to_disable(acme):
    made = acme.client.create(ACTIVE_NOW)
    with colleague(acme, actions=["enableKey"]) as client, refused("PermissionDenied"):
        client.add(made, "Process Start Date", LATER)


@pytest.mark.parametrize(
    "restriction", [("Cryptographic Usage Mask", ENCRYPT), ("Process Start Date", LATER)], ids=["mask", "date"]
)
def test_a_key_that_does_not_decrypt_gives_no_key_stream_for_a_chosen_iv(acme, restriction):
    client = acme.client
    made = client.create(ACTIVE_NOW, restriction)
    box = seal(client, made)
    # The first block of CBC is then the key stream of the box.
    counter = box[Tag.IV] + (2).to_bytes(4)
    for parameters, iv, data in ((GCM, box[Tag.IV], box[Tag.Data]), (CBC, counter, bytes(16))):
        with pytest.raises(KMIPError, match=r"^PermissionDenied: .*leave the IV out"):
            client.call("Encrypt", UniqueIdentifier=made, CryptographicParameters=parameters, Data=data, IV=iv)


def test_no_protocol_uses_a_pair_against_its_mask_or_its_dates(start_kmip_site, tmp_path):
    with new_tenant(start_kmip_site(three_nodes(tmp_path)), "acme") as acme:
        site, client = VaultSite(acme.site.federation), acme.client
        kms = site.client(site.user(actions=ALL_RIGHTS))
        vault = site.caller("eu/acme")
        vault.allow(["use"], keys={"tenant": "acme"})
        data = base64.b64encode(b"x").decode()
        signing = {"Message": b"x", "SigningAlgorithm": "RSASSA_PSS_SHA_256"}
        oaep = {"Plaintext": b"x", "EncryptionAlgorithm": "RSAES_OAEP_SHA_256"}

        def transit(path, identifier):
            short = acme.key(identifier).removeprefix("eu/acme/")
            return vault.post(f"transit/{path}/{short}", {"input": data, "plaintext": data}).status

        opener, _ = client.create_pair(DECRYPT, 0, ACTIVE_NOW)
        sealer, _ = client.create_pair(DECRYPT, ENCRYPT, ACTIVE_NOW)
        assert kms.encrypt(KeyId=sealer, **oaep) and transit("encrypt", sealer) == 200
        refused_by_aws("AccessDenied", kms.encrypt, KeyId=opener, **oaep)
        assert [transit(path, opener) for path in ("encrypt", "hmac")] == [403, 403]

        for attribute in ("Protect Stop Date", "Deactivation Date"):
            signer, _ = client.create_pair(SIGN, VERIFY, ACTIVE_NOW)
            signature = kms.sign(KeyId=signer, **signing)["Signature"]
            assert transit("sign", signer) == 200
            client.add(signer, attribute, Date(2000))
            # A new version does not escape the dates.
            site.claviger(f"key rotate {acme.key(signer)}")
            assert "not" in site.claviger(f"sign {acme.key(signer)}", stdin=b"x", check=False).stderr
            assert transit("sign", signer) == 400
            with pytest.raises(kms.exceptions.ClientError, match=r"KMSInvalidState|Disabled"):
                kms.sign(KeyId=signer, **signing)
            assert kms.verify(KeyId=signer, Signature=signature, **signing)["SignatureValid"]


# Re-key


def test_a_replacement_inherits_the_attributes_and_both_keys_link_each_other(acme):
    client = acme.client
    old = client.create(
        name("disks"), ACTIVE_NOW, ("x-rack", 7), ("Comment", "old"), ("Protect Stop Date", LATER), bits=128
    )
    box = seal(client, old)
    rekey = batch_item("ReKey", *fields(UniqueIdentifier=old), client.template(name("more"), ("Comment", "new")))
    answers = client.batch(rekey, batch_item("Get"))
    assert outcomes(answers) == ["Success", "Success"]
    new = answers[1].one(Tag.ResponsePayload)[Tag.UniqueIdentifier]

    assert client.locate(name("disks"), name("more"), ("Comment", "new"), ("x-rack", 7)) == [new]
    for attribute in ("State", "Cryptographic Length", "Activation Date", "Protect Stop Date"):
        assert client.values(new, attribute) == client.values(old, attribute) != []
    assert (client.values(old, "Link"), client.values(new, "Link")) == ([link(REPLACEMENT, new)], [link(REPLACED, old)])
    assert client.values(old, "Name") == [] and unseal(client, box) == b"order 7"
    with refused("IllegalOperation"):
        client.rekey(old)
    assert client.values(client.speaking(V20).rekey(new), "Link") == [link(REPLACED, new)]


def test_an_offset_moves_all_dates_of_the_replacement(acme):
    client = acme.client
    old = client.create(ACTIVE_NOW, ("Deactivation Date", Date(1000 + 86400)))
    for offset, state in ((0, ACTIVE), (7200, PRE_ACTIVE)):
        before = int(time.time())
        old = client.rekey(old, Offset=Interval(offset))
        [start], [end] = client.values(old, "Activation Date"), client.values(old, "Deactivation Date")
        assert before + offset <= start <= time.time() + offset and abs(end - start - 86400) <= 2
        assert client.values(old, "State") == [state]


def test_a_replacement_neither_begins_ended_nor_outlives_its_dates_without_their_right(acme):
    client = acme.client
    ending = client.create(ACTIVE_NOW, ("Deactivation Date", from_now(3600)))
    with colleague(acme, actions=["createKey", "tagKey"]) as limited, refused("PermissionDenied"):
        limited.rekey(ending, Offset=Interval(0))
    for attribute in ("Protect Stop Date", "Deactivation Date"):
        ended = client.create(ACTIVE_NOW, (attribute, Date(2000)))
        with refused("IllegalOperation"):
            client.rekey(ended)
        assert client.values(client.rekey(ended, (attribute, LATER)), "State") == [ACTIVE]


def test_a_replacement_is_never_more_releasable(acme):
    client = acme.client
    kept = client.create(("Sensitive", True))
    with refused("PermissionDenied"):
        client.rekey(kept, ("Extractable", True))
    with colleague(acme, releasable=False) as held:
        replacements = [client.rekey(kept, ("Sensitive", False)), held.rekey(client.create())]
    for made in replacements:
        with refused("PermissionDenied"):
            client.get(made)


@pytest.mark.parametrize("action", ["releaseKey", "decrypt"])
@pytest.mark.parametrize("who", ["the caller", "a colleague", "a pinned colleague"])
def test_a_key_that_a_statement_keeps_from_a_client_by_its_name_is_not_replaced_by_one_that_it_gets(acme, who, action):
    site, tenant = acme.site, acme.caller.tenant
    kept_out = acme.caller if who == "the caller" else site.caller(tenant=tenant, pinned="pinned" in who)
    by_name, by_tag = (
        acme.json(f"key create {acme.scope}/{key} --algorithm raw-aes-256 --releasable")["kmipId"]
        for key in ("disks", "tapes --tag kind=tape")
    )
    forbid = f"effect: forbid, principals: [{kept_out.principal}], actions: [{action}]"
    policy = site.folder / f"{tenant}.yaml"
    policy.write_text(
        f"statements:\n  - {{id: name, {forbid}, keys: {{tenant: {tenant}, name: disks}}}}\n"
        f"  - {{id: tag, {forbid}, keys: {{tenant: {tenant}, tags: {{kind: tape}}}}}}\n"
    )
    site.claviger(f"policy put eu keep-{tenant} {policy}")
    with pytest.raises(KMIPError, match=r"^PermissionDenied: .*select the key by a tag"):
        acme.client.rekey(by_name)
    replacements = [acme.client.rekey(by_name, ("Sensitive", True)), acme.client.rekey(by_tag)]
    assert acme.json(f"key show {acme.key(replacements[1])}")["tags"] == {"kind": "tape"}
    with site.connect(kept_out) as connection:
        for made in replacements:
            with refused("PermissionDenied"):
                Client(connection).get(made)


def test_rekey_needs_both_rights_and_an_enabled_aes_key(acme):
    made = acme.client.create(name("disks"))
    for actions in (["createKey"], ["tagKey"]):
        with colleague(acme, actions=actions) as client, refused("PermissionDenied"):
            client.rekey(made)
    with refused("IllegalOperation"):
        acme.client.rekey(acme.client.register_secret(b"x"))
    acme.site.claviger(f"key disable {acme.key(made)}")
    with refused("PermissionDenied"):
        acme.client.rekey(made)
    acme.site.claviger(f"key enable {acme.key(made)}")
    assert acme.client.locate(name("disks")) == [made]
    with colleague(acme, actions=["createKey", "tagKey"]) as client:
        assert [client.rekey(made)] == acme.client.locate(name("disks"))


# Pairs


def test_a_binding_can_refuse_to_destroy_a_pair_by_its_public_key(acme):
    site, caller = acme.site, acme.caller
    private, public = acme.client.create_pair(SIGN, VERIFY)
    acme.client.destroy(public)
    assert acme.client.locate() == []

    bind = f"kmip bind eu {caller.name} --tenant {caller.tenant} --principal {caller.principal} --protect-private-keys"
    assert "--replace" in site.claviger(bind, check=False).stderr
    assert acme.json(f"{bind} --replace")["protectsPrivateKeys"]
    site.await_holders()
    with site.connect(caller) as connection:
        client = Client(connection)
        private, public = client.create_pair(SIGN, VERIFY)
        with refused("PermissionDenied"):
            client.destroy(public)
        assert client.locate() == [private, public]
        client.destroy(private)
        client.destroy(public)
        assert client.locate() == []
