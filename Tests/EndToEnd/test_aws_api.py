"""The AWS KMS API, as boto3 uses it."""

import http.client
import json
import secrets
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from aws_site import ALL_RIGHTS, HOLDERS, AWSSite, refused, three_nodes, works
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding
from grpc_calls import search
from health_probes import probe

from local_federation import Federation, wait_for

UNKNOWN_KEY = "00000000-1111-4222-8333-444444444444"


@pytest.fixture(scope="module")
def site(programs):
    """Three nodes that all hold the placements `eu` and `bank`."""
    with Federation(programs) as federation:
        federation.up(three_nodes(federation.folder, "  bank: {jurisdictions: [EU], replicas: 3}\n"))
        yield AWSSite(federation)


@pytest.fixture
def scope():
    return f"eu/tenant-{secrets.token_hex(4)}"


@pytest.fixture
def user(site, scope):
    user = site.user(scope)
    site.federation.allow(placement="eu", tenant=user["tenant"], actions=ALL_RIGHTS)
    return user


@pytest.fixture
def kms(site, user):
    return site.client(user)


@pytest.fixture
def key(kms):
    return kms.create_key()["KeyMetadata"]["KeyId"]


def pages(kms, operation, member, **parameters):
    found = kms.get_paginator(operation).paginate(**parameters, PaginationConfig={"PageSize": 2})
    return [item for page in found for item in page[member]]


def test_keys_ciphertexts_and_descriptions_are_those_of_the_command_line(site, scope, kms):
    site.claviger(f"key create {scope}/orders a=1 b=2")
    site.claviger(f"key set-description {scope}/orders Orders")
    assert "still has the tag 'a'" in site.claviger(f"key change-tags {scope}/orders --remove a=1").stderr
    assert "warning" not in site.claviger(f"key change-tags {scope}/orders c=3 --remove a").stderr
    arn = site.json(f"key show {scope}/orders")["arn"]
    assert kms.describe_key(KeyId=arn)["KeyMetadata"]["Description"] == "Orders"
    assert [tag["TagKey"] for tag in kms.list_resource_tags(KeyId=arn)["Tags"]] == ["b", "c"]

    blob = kms.encrypt(KeyId=arn, Plaintext=b"order 7", EncryptionContext={"shop": "x" * 3000})["CiphertextBlob"]
    assert site.claviger(f"decrypt --context shop={'x' * 3000}", stdin=blob).stdout == b"order 7"
    refused("InvalidCiphertext", kms.decrypt, CiphertextBlob=blob)
    kms.update_key_description(KeyId=arn, Description="red\x1b[31m\nline")
    assert "\x1b" not in site.claviger(f"key show {scope}/orders").text
    refused("NotFound", kms.describe_key, KeyId="alias/orders")


def test_signatures_and_oaep_agree_with_another_library(kms):
    def pair(spec, usage):
        key = kms.create_key(KeySpec=spec, KeyUsage=usage)["KeyMetadata"]["KeyId"]
        return key, serialization.load_der_public_key(kms.get_public_key(KeyId=key)["PublicKey"])

    key, public = pair("ECC_NIST_P384", "SIGN_VERIFY")
    call = {"KeyId": key, "SigningAlgorithm": "ECDSA_SHA_384"}
    signature = kms.sign(Message=b"m", **call)["Signature"]
    public.verify(signature, b"m", ec.ECDSA(hashes.SHA384()))
    refused("KMSInvalidSignature", kms.verify, Message=b"n", Signature=signature, **call)

    key, public = pair("RSA_2048", "ENCRYPT_DECRYPT")
    blob = public.encrypt(b"m", padding.OAEP(padding.MGF1(hashes.SHA1()), hashes.SHA1(), None))
    call = {"KeyId": key, "EncryptionAlgorithm": "RSAES_OAEP_SHA_1", "CiphertextBlob": blob}
    assert kms.decrypt(**call)["Plaintext"] == b"m"
    refused("Validation", kms.decrypt, EncryptionContext={"a": "b"}, **call)


def test_a_caller_without_rights_learns_nothing_about_a_key(site, scope, kms, key):
    other = site.client(site.user(scope, "other", actions=[]))
    blob = kms.encrypt(KeyId=key, Plaintext=b"x")["CiphertextBlob"]
    kms.schedule_key_deletion(KeyId=key)
    for call, more in [
        (other.enable_key, {}),
        (other.get_public_key, {}),
        (other.rotate_key_on_demand, {}),
        (other.put_key_policy, {"Policy": "{"}),
        (other.create_alias, {"AliasName": "alias/a"}),
        (other.sign, {"Message": b"x", "SigningAlgorithm": "ECDSA_SHA_256"}),
    ]:
        member = "TargetKeyId" if "AliasName" in more else "KeyId"
        unknown = refused("AccessDenied", call, **{member: UNKNOWN_KEY}, **more)
        assert refused("AccessDenied", call, **{member: key}, **more) == unknown.replace(UNKNOWN_KEY, key)
    of_no_key = blob.replace(bytes.fromhex(key.replace("-", "")), bytes(16))
    unknown = refused("AccessDenied", other.decrypt, CiphertextBlob=of_no_key)
    assert refused("AccessDenied", other.decrypt, CiphertextBlob=blob, KeyId=UNKNOWN_KEY) == unknown


def test_a_credential_counts_in_its_own_placement_at_a_node_that_holds_both(site, user, kms, key):
    sealed = kms.encrypt(KeyId=key, Plaintext=b"x")
    namesake = site.user(f"bank/{user['tenant']}")
    assert namesake["principal"] == user["principal"]
    bank = site.client(namesake)
    own = bank.create_key()["KeyMetadata"]["KeyId"]

    refused("AccessDenied", bank.decrypt, CiphertextBlob=sealed["CiphertextBlob"])
    refused("AccessDenied", bank.re_encrypt, CiphertextBlob=sealed["CiphertextBlob"], DestinationKeyId=own)
    for name in [key, sealed["KeyId"]]:
        refused("NotFound", bank.encrypt, KeyId=name, Plaintext=b"x")
    refused("UnrecognizedClient", site.client({**namesake, "region": "eu"}).list_keys)
    with site.proxy() as url:
        refused("InvalidSignature", site.client(namesake, url).list_keys)


def test_another_tenant_names_a_key_by_its_arn_and_needs_a_policy(site, scope, user, kms, key):
    kms.create_alias(AliasName="alias/shared", TargetKeyId=key)
    arn = kms.describe_key(KeyId=key)["KeyMetadata"]["Arn"]
    guest = site.user(f"{scope}-guest", "guest")
    client = site.client(guest)
    refused("AccessDenied", client.describe_key, KeyId=arn)
    site.federation.allow(placement="eu", tenant=user["tenant"], actions=["read"], principal=guest["principal"])
    for name in [arn, arn.replace(f"key/{key}", "alias/shared")]:
        assert client.describe_key(KeyId=name)["KeyMetadata"]["Arn"] == arn
    refused("NotFound", client.describe_key, KeyId=key)


def test_a_repeated_write_gets_its_first_answer_at_every_node(site, user, kms):
    def everywhere(operation, **body):
        call = secrets.token_hex(8)
        with ThreadPoolExecutor() as pool:
            answers = list(pool.map(lambda node: site.send(user, operation, body, call=call, node=node), HOLDERS))
        answers.append(site.send(user, operation, body, call=call))
        for answer in answers:
            answer.pop("GrantToken", None)
        assert "__type" not in answers[0] and answers == [answers[0]] * 4, operation
        return answers[0]

    key = everywhere("CreateKey", Description="once")["KeyMetadata"]["KeyId"]
    everywhere("CreateAlias", AliasName="alias/once", TargetKeyId=key)
    everywhere("DeleteAlias", AliasName="alias/once")
    grant = everywhere("CreateGrant", KeyId=key, GranteePrincipal=user["arn"], Operations=["Decrypt"])
    everywhere("RevokeGrant", KeyId=key, **grant)
    everywhere("RotateKeyOnDemand", KeyId=key)
    everywhere("ScheduleKeyDeletion", KeyId=key)
    everywhere("CancelKeyDeletion", KeyId=key)
    assert len(kms.list_keys()["Keys"]) == 1
    assert len(kms.list_key_rotations(KeyId=key, IncludeKeyMaterial="ALL_KEY_MATERIAL")["Rotations"]) == 2
    assert kms.describe_key(KeyId=key)["KeyMetadata"]["KeyState"] == "Disabled"


def test_tags_that_are_set_at_the_same_time_all_stay(site, user, kms, key):
    def tag(number):
        body = {"KeyId": key, "Tags": [{"TagKey": f"t{number}", "TagValue": ""}]}
        return site.send(user, "TagResource", body, node=HOLDERS[number % 3])

    with ThreadPoolExecutor(12) as pool:
        assert list(pool.map(tag, range(12))) == [{}] * 12
    assert len(pages(kms, "list_resource_tags", "Tags", KeyId=key)) == 12


def test_a_destroyed_key_goes_with_its_aliases(site, scope, kms, key):
    kms.create_alias(AliasName="alias/Team/Orders", TargetKeyId=key)
    kms.schedule_key_deletion(KeyId=key)
    site.claviger(f"key destroy {scope}/{key}")
    refused("NotFound", kms.describe_key, KeyId=key)
    assert (kms.list_keys()["Keys"], kms.list_aliases()["Aliases"]) == ([], [])
    kms.create_alias(AliasName="alias/Team/Orders", TargetKeyId=kms.create_key()["KeyMetadata"]["KeyId"])
    assert [row["name"] for row in site.json(f"alias list {scope}")] == [f"{scope}/Team/Orders"]
    site.claviger(f"alias remove {scope}/Team/Orders")


def test_grants_are_paged_and_retired_by_their_parties_only(site, scope, kms, key):
    grantee, keeper, stranger = (site.user(scope, name, actions=[]) for name in ["grantee", "keeper", "stranger"])
    grant = {"GranteePrincipal": grantee["arn"], "RetiringPrincipal": keeper["arn"], "Operations": ["Encrypt"]}
    made = [kms.create_grant(KeyId=name, **grant) for name in [key, kms.create_key()["KeyMetadata"]["KeyId"]] * 3]
    listed = pages(kms, "list_retirable_grants", "Grants", RetiringPrincipal=keeper["arn"])
    assert sorted(row["GrantId"] for row in listed) == sorted(row["GrantId"] for row in made)
    assert all(abs(row["CreationDate"].timestamp() - time.time()) < 3600 for row in listed)

    elsewhere = site.client(grantee, site.url("eu-north"))
    elsewhere.encrypt(KeyId=key, Plaintext=b"x", GrantTokens=[made[0]["GrantToken"]])
    refused("AccessDenied", site.client(stranger).retire_grant, GrantToken=made[0]["GrantToken"])
    refused("DryRunOperation", elsewhere.retire_grant, GrantToken=made[0]["GrantToken"], DryRun=True)
    elsewhere.retire_grant(GrantToken=made[0]["GrantToken"])
    site.client(keeper).retire_grant(GrantToken=made[2]["GrantToken"])
    assert [row["GrantId"] for row in kms.list_grants(KeyId=key)["Grants"]] == [made[4]["GrantId"]]


def test_rotation_shows_the_tenants_default_and_who_asked(site, scope, kms, key):
    site.claviger(f"key auto-rotate {scope} --age 100d --uses 1")
    assert kms.get_key_rotation_status(KeyId=key)["RotationPeriodInDays"] == 100
    kms.rotate_key_on_demand(KeyId=key)
    kms.encrypt(KeyId=key, Plaintext=b"x")
    site.claviger(f"key usage {scope}/{key}")

    def kinds():
        return [row["RotationType"] for row in kms.list_key_rotations(KeyId=key)["Rotations"]]

    wait_for("the key has rotated by itself", lambda: len(kinds()) > 1)
    assert kinds() == ["ON_DEMAND", "AUTOMATIC"]
    kms.disable_key_rotation(KeyId=key)
    assert not kms.get_key_rotation_status(KeyId=key)["KeyRotationEnabled"]


def test_a_grant_s_constraint_binds_uses_and_not_describe_key(site, scope, kms, key):
    grantee = site.user(scope, "till", actions=[])
    till = site.client(grantee)
    account = kms.describe_key(KeyId=key)["KeyMetadata"]["AWSAccountId"]
    terms = {"GranteePrincipal": f"arn:aws:iam::{account}:user/till"}
    terms["Constraints"] = {"EncryptionContextEquals": {"shop": "berlin"}}
    kms.create_grant(KeyId=key, Operations=["Encrypt", "DescribeKey"], **terms)
    assert till.describe_key(KeyId=key)["KeyMetadata"]["KeyId"] == key
    assert works(till.encrypt, KeyId=key, Plaintext=b"x", EncryptionContext={"shop": "berlin"})
    refused("AccessDenied", till.encrypt, KeyId=key, Plaintext=b"x")
    mac = kms.create_key(KeySpec="HMAC_256", KeyUsage="GENERATE_VERIFY_MAC")["KeyMetadata"]["KeyId"]
    refused("Validation", kms.create_grant, KeyId=mac, Operations=["GenerateMac"], **terms)


def test_errors_and_ids_are_those_that_aws_answers(kms, key):
    for name in ["orders", "alias/two words"]:
        refused("Validation", kms.create_alias, AliasName=name, TargetKeyId=key)
    tags = [{"TagKey": f"k{number}", "TagValue": ""} for number in range(51)]
    refused("Tag", kms.create_key, Tags=tags)
    kms.tag_resource(KeyId=key, Tags=tags[:50])
    refused("Tag", kms.tag_resource, KeyId=key, Tags=tags[50:])
    assert kms.rotate_key_on_demand(KeyId=key)["KeyId"] == key
    pair = kms.create_key(KeySpec="ECC_NIST_P256", KeyUsage="SIGN_VERIFY")["KeyMetadata"]["KeyId"]
    kms.disable_key(KeyId=pair)
    refused("Disabled", kms.rotate_key_on_demand, KeyId=pair)


def test_encapsulate_makes_nothing_that_decapsulate_cannot_open(site, scope, kms):
    key = kms.create_key(KeySpec="ML_KEM_768", KeyUsage="ENCAPSULATE_DECAPSULATE")["KeyMetadata"]["KeyId"]
    call = {"KeyId": key, "EncapsulationAlgorithm": "ML_KEM"}
    blob = kms.encapsulate(**call)["SharedSecretCiphertextBlob"]
    assert "refuses Encapsulate and Decapsulate" in site.claviger(f"key rotate {scope}/{key}").stderr
    assert "was rotated" in refused("KMSInvalidState", kms.encapsulate, **call)
    assert "was rotated" in refused("KMSInvalidState", kms.decapsulate, **call, SharedSecretCiphertextBlob=blob)


def callers_of(ports):
    """Returns the clients' ends of the connections to these ports, also of those that were closed lately."""
    rows = [line.split()[1:3] for line in Path("/proc/net/tcp").read_text().splitlines()[1:]]
    servers = {f"0100007F:{port:04X}" for port in ports}
    return {one for row in rows for one, other in (row, row[::-1]) if other in servers}


def test_the_proxy_spells_headers_as_the_originals_and_keeps_its_connection_after_errors(site, user):
    with site.proxy() as url:
        kms = site.client(user, url)
        client = http.client.HTTPConnection(urlsplit(url).netloc)
        before = callers_of(site.ports.values())
        for _ in range(20):
            refused("NotFound", kms.encrypt, KeyId=UNKNOWN_KEY, Plaintext=b"x")
            # A node refuses the first of them by its head.
            for path in ["/", "/v1/transit/encrypt/orders"]:
                client.request("POST", path, body=b"{}")
                answer = client.getresponse()
                assert answer.read() and answer.status in (400, 403)
                assert {"Content-Length", "Content-Type"} <= set(answer.headers.keys())
        client.close()
        # A busy node can miss a health check, which costs its connections.
        assert len(callers_of(site.ports.values()) - before) < 15


def test_nothing_that_restricts_a_call_is_ignored(site, user, kms, key):
    policy = json.loads(kms.get_key_policy(KeyId=key)["Policy"])
    allow = policy["Statement"][0]
    for change in [{"Effect": "Deny"}, {"Condition": {}}, {"Principal": {"AWS": user["arn"]}}, {"Principal": "*"}]:
        text = json.dumps({"Statement": [allow, {**allow, **change}]})
        refused("UnsupportedOperation", kms.put_key_policy, KeyId=key, Policy=text)
    grant = {"KeyId": key, "GranteePrincipal": user["arn"], "Operations": ["Decrypt"]}
    for operation, body, code in [
        ("CreateGrant", {**grant, "Constraints": {"SourceArn": "x"}}, "UnsupportedOperation"),
        ("GenerateRandom", {"NumberOfBytes": 1, "Recipient": {}}, "UnsupportedOperation"),
        ("DisableKey", {"KeyId": key, "DryRun": True}, "Validation"),
        ("Decrypt", {"KeyId": key, "DryRun": True, "DryRunModifiers": ["IGNORE_CIPHERTEXT"]}, "DryRunOperation"),
        ("ListKeys", b'{"Limit": 1, "Limit": 2}', "Serialization"),
        ("ListKeys", b"[" * 100_000, "Serialization"),
        ("ListKeys", b" " * 140_000, "Validation"),
    ]:
        assert site.send(user, operation, body)["__type"] == f"{code}Exception"
    long_policy = json.dumps({**policy, "Id": "x" * 32_000})
    refused("LimitExceeded", kms.create_key, Policy=long_policy, Description="\N{KEY}" * 7000)
    assert len(kms.list_keys()["Keys"]) == 1


def test_each_call_has_one_record_with_its_request_id(site, scope, user, kms, key):
    kms.create_alias(AliasName="alias/Shop", TargetKeyId=key)
    refused("DryRunOperation", kms.encrypt, KeyId=key, Plaintext=b"x", DryRun=True)
    assert user["principal"] not in site.claviger(f"key usage {scope}/{key}").text
    refused("NotFound", kms.encrypt, KeyId=UNKNOWN_KEY, Plaintext=b"x")
    answer = kms.encrypt(KeyId="alias/Shop", Plaintext=b"x")

    records = search(site.federation, "eu", "--principal", user["principal"], "--action", "encrypt")
    assert [(row["outcome"], row.get("effect", "")) for row in records] == [
        ("ok", "dry run"),
        ("keyNotFound", ""),
        ("ok", "through alias Shop"),
    ]
    assert records[2]["requestID"] == answer["ResponseMetadata"]["RequestId"]
    assert (records[2]["door"], records[2]["authentication"]) == ("aws", f"sigv4:{user['accessKeyID']}")


def test_wrong_signatures_are_counted_and_share_their_records(site, user):
    began = time.monotonic()
    wrong = site.client({**user, "secretAccessKey": "wrong"}, site.url("eu-central"))
    for _ in range(50):
        refused("InvalidSignature", wrong.list_keys)
    records = wait_for(
        "a record is written", lambda: search(site.federation, "--node", "eu-central", "--action", "authenticate")
    )
    assert len(records) <= 2 + (time.monotonic() - began) // 60
    metrics = probe(site.federation, "eu-central", "/metrics")[1]
    assert float(metrics.partition("\nclaviger_http_authentication_failures_total ")[2].split()[0]) >= 50


def test_a_revoked_credential_ends_at_every_holder_and_the_other_one_stays(site, scope, user):
    second = site.user(scope, actions=[])
    clients = [site.client(user, site.url(node)) for node in HOLDERS]
    assert all(works(client.list_keys) for client in clients)
    assert user["accessKeyID"] in site.claviger(f"report access eu --tenant {user['tenant']}", check=False).text

    site.claviger(f"credential revoke {scope} shop --access-key {user['accessKeyID']}")
    wait_for("all holders refuse", lambda: not any(works(client.list_keys) for client in clients))
    refused("UnrecognizedClient", clients[0].list_keys)
    assert works(site.client(second).list_keys)
    assert [row["accessKeyID"] for row in site.json(f"credential list {scope}")] == [second["accessKeyID"]]
    assert "has no credential" in site.claviger(f"credential revoke {scope} sho", check=False).stderr
    assert site.federation.run("grep", "-rqs", second["secretAccessKey"], ".local", check=False).code != 0

    site.claviger(f"ca revoke --uri {user['principal']}")
    wait_for("the revoked name is refused", lambda: not works(site.client(second).list_keys))


def test_the_health_check_knows_its_placement(site):
    status, body = site.request("eu-north", "GET", "/healthz/eu")
    assert status == 200 and 0 <= int(body) <= 60_000
    assert site.request("eu-north", "GET", "/healthz/us") == (503, b"")


def test_a_gateway_needs_tls_and_an_allowed_jurisdiction(site, user):
    line = site.proxy_line(site.federation.ports.reserve())
    tls = "--certificate .local/nodes/eu-west/identity"
    for options in ["", tls, "--jurisdiction EU"]:
        assert site.claviger(f"{line} --listen localhost:1 {options}", check=False).code == 2
    assert "and not in US" in site.claviger(f"{line} {tls} --jurisdiction EU --jurisdiction US", check=False).stderr
    assert "topology.yaml: this is not" in site.claviger(f"{line} --ca topology.yaml", check=False).stderr
    with site.proxy(f"{tls} --jurisdiction EU") as url:
        assert url.startswith("https:") and works(site.client(user, url).list_keys)


@pytest.mark.parametrize("joint", ["\n\ufeff", "\ufeff", ""])
def test_the_proxy_reads_every_part_of_concatenated_files(site, user, joint):
    other = (site.federation.directory / "nodes/eu-west/identity/cert.pem").read_text()
    (site.folder / "bundle.pem").write_text(other.rstrip() + joint + Path(site.authority).read_text(), "utf-8")
    with site.proxy(f"--ca {site.folder}/bundle.pem") as url:
        assert works(site.client(user, url).list_keys)


def test_the_proxy_outlives_the_signal_that_reloads_a_node(site, user):
    with site.proxy(signal=signal.SIGHUP) as url:
        # The proxy looks for signals ten times a second.
        time.sleep(1)
        assert works(site.client(user, url).list_keys)


def test_a_credential_whose_secret_cannot_be_printed_is_named(site, scope):
    result = site.federation.run("sh", "-c", f"claviger credential create {scope} lost >/dev/full", check=False)
    (row,) = site.json(f"credential list {scope}")
    assert result.code != 0 and f"revoke {scope} lost --access-key {row['accessKeyID']}" in result.stderr


def test_a_refused_tag_is_named_by_its_place(site, user):
    tags = [{"TagKey": "team", "TagValue": "shop"}, {"TagKey": "city", "TagValue": "Zürich"}]
    client = site.client(user)
    with pytest.raises(client.exceptions.TagException, match="Tag number 2"):
        client.create_key(Tags=tags)
