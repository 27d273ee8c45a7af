"""At every protocol, a caller without the right gets the same refusal whether or not the object exists.

Each test asks its questions about a tenant that has nothing, has an administrator make one object of every kind there,
and asks again. An ID exists only afterwards, so it is compared with one that differs in a digit.
"""

import secrets
import sys
import uuid
from collections.abc import Iterator
from contextlib import ExitStack, closing
from typing import Any

import pytest
from aws_site import ALL_RIGHTS as AWS_RIGHTS
from aws_site import three_nodes
from botocore.exceptions import ClientError
from conftest import start
from grpc_calls import Connection, grpc, issue_identity, methods
from kmip_messages import RSA, SIGN, Client, Enum, KMIPError, Tag, fields, name
from kmip_site import HOLDERS, KMIPSite
from pkcs11_site import CKO, Host, Refused, Token, build_sanitized
from vault_logins import AUDIENCE, ISSUER, Signer, approle_method, jwt_method
from vault_site import ADMINISTRATOR, ALL_RIGHTS, VaultSite, principal

from local_console import Console
from local_federation import ROOT, wait_for
from local_federation.federation import OPERATOR, TRUST_DOMAIN

TEXT = "c2V2ZW4gcGVhcnM="
KV_MOUNT, TRANSIT_MOUNT = "teams/hr", "sops"
KEYS = ["aes", "rsa", "signer", "alias"]
PATHS = ["secret/hr/layoffs", "secret/hr", KV_MOUNT, f"{KV_MOUNT}/layoffs", TRANSIT_MOUNT]
PATHS += ["orders", "orders/creds", "orders/creds/shop", "orders/config/db"]
# The other services are about the federation or about a whole placement, which are no secret.
SERVICES = "access alias audit credential crypto database key key_pair kmip kubernetes lease lifecycle login mount"
SERVICES += " partner publication report secret transit"
PROTOS = tuple(f"{service}_service.proto" for service in SERVICES.split())
# These would wait for work, or act on all that the node has.
LEFT_OUT = {"GetDatabaseWork", "PruneAudit"}


@pytest.fixture(scope="module")
def site(programs, request, tmp_path_factory):
    site = VaultSite(start(programs, three_nodes(tmp_path_factory.mktemp("refusals")), request, kmip=True))
    administrators = [OPERATOR, principal("*", ADMINISTRATOR)]
    actions = [*ALL_RIGHTS, *AWS_RIGHTS, "serveDatabase", "scheduleSecret", "manageSecretRules"]
    site.put_policy([{"effect": "allow", "principals": administrators, "actions": sorted(set(actions))}])
    return site


class Tenant:
    """A tenant that is empty until `fill`."""

    def __init__(self, site: VaultSite) -> None:
        self.site = site
        self.admin = site.caller()
        self.scope = self.admin.scope
        self.name = self.admin.tenant

    def connect(self, identity: Any) -> Any:
        return closing(Connection(self.site.federation, HOLDERS[0], identity, PROTOS))

    def workload(self, rights: list[dict[str, Any]]) -> Any:
        """Returns the folder of a new identity."""
        uri = f"spiffe://{TRUST_DOMAIN}/workload/stranger-{secrets.token_hex(4)}"
        self.allow(uri, rights)
        return issue_identity(self.site.federation, uri)

    def allow(self, uri: str, rights: list[dict[str, Any]]) -> None:
        if rights:
            self.site.put_policy([{"effect": "allow", "principals": [uri], **right} for right in rights])

    def fill(self) -> None:
        admin, scope = self.admin, self.scope
        admin.post(f"sys/mounts/{KV_MOUNT}", {"type": "kv-v2"}).ok()
        admin.post(f"sys/mounts/{TRANSIT_MOUNT}", {"type": "transit"}).ok()
        for path in ("secret/data/hr/layoffs", f"{KV_MOUNT}/data/layoffs"):
            admin.post(path, {"data": {"a": "b"}}).ok()
        for path in ("transit/keys/aes", f"{TRANSIT_MOUNT}/keys/aes"):
            admin.post(path).ok()
        admin.post("transit/keys/signer", {"type": "ecdsa-p256"}).ok()
        self.site.claviger(f"key create {scope}/rsa --algorithm rsa-2048 --purpose encrypt")
        admin.put_login("web", approle_method("web"))
        self.site.caller(scope, "web")
        database = {"engine": 1, "roles": [{"name": "shop", "ttl_seconds": 9, "max_ttl_seconds": 9}]}
        with self.connect(self.site.federation.directory / "identities/admin") as operator:
            for method, request in {
                "SetAlias": {"name": f"{scope}/alias", "key": f"{scope}/aes"},
                "RegisterDatabase": {"name": f"{scope}/orders/config/db", "server_marks": ["mark"], **database},
                "PutSecretRule": {"scope": scope, "name": "web", "length": 32, "alphabet": "abcdefghijklmnop"},
                "SetLimit": {
                    "placement": "eu",
                    "limit": {"scope": "key", "subject": f"{scope}/aes", "rate": 1000, "burst": 1000},
                },
            }.items():
                answer = operator.call(method, "fill", request)
                assert answer.outcome == "ok", (method, answer)


@pytest.fixture
def tenant(site):
    return Tenant(site)


@pytest.fixture(params=["no right", "rights on other objects"])
def rights(request, tenant):
    """The statements for the caller, without their principal."""
    if request.param == "no right":
        return []
    return [
        {"actions": ["use", "manage", "read", "destroy"], "keys": {"tenant": tenant.name, "name": "mine"}},
        {"actions": ["secrets", "createLease"], "secrets": {"tenant": tenant.name, "path": "secret/mine/*"}},
    ]


def assert_alike(before: dict[str, Any], after: dict[str, Any]) -> None:
    differences = [f"{key}: {before[key]} and then {after[key]}" for key in before if before[key] != after[key]]
    assert not differences, "\n".join(differences)


def other_id(text: str) -> str:
    """Returns an ID that nothing has. Its first digit differs, because the halves of a pair differ at the end."""
    return ("1" if text[0] == "0" else "0") + text[1:]


def of_unknown_key(ciphertext: bytes) -> bytes:
    place = len(b"CLVG\1\1\0\2eu")
    return ciphertext[:place] + bytes([ciphertext[place] ^ 1]) + ciphertext[place + 1 :]


# gRPC


def filled(message: Any, subject: str, scope: str) -> dict[str, Any]:
    """Returns a request that names the subject wherever a name can stand."""
    request: dict[str, Any] = {}
    known = message.fields_by_name
    is_in_tenant = "scope" in known and ("name" in known or "user" in known)
    texts = dict.fromkeys(("name", "key", "prefix", "folder", "mount", "subject", "scope"), subject)
    texts |= {"placement": "eu", "tenant": scope, "user": "web", "identity": OPERATOR, "action": "encrypt"}
    if is_in_tenant:
        texts |= {"scope": scope, "name": "web"}
    if message.name in ("TransitKeyName", "ListTransitKeysRequest"):
        texts |= {"mount": TRANSIT_MOUNT, "name": "aes"}
    if message.name == "Limit":
        texts["scope"] = "key"
    for field in message.fields:
        is_list = field.label == field.LABEL_REPEATED if hasattr(field, "label") else field.is_repeated
        if field.message_type and not is_list:
            request[field.name] = filled(field.message_type, subject, scope)
        elif field.name == "items":
            request[field.name] = [filled(field.message_type, subject, scope)]
        elif field.type == field.TYPE_STRING and field.name in texts and not is_list:
            request[field.name] = texts[field.name]
        elif field.name in ("plaintext", "input", "value") and field.type == field.TYPE_BYTES:
            request[field.name] = b'{"a": "b"}'
        elif field.name in ("length", "rate", "burst"):
            request[field.name] = 32
    return request


def test_grpc(tenant, rights):
    subjects = [tenant.scope, *(f"{tenant.scope}/{path}" for path in KEYS + PATHS)]
    with tenant.connect(tenant.workload(rights)) as stranger:

        def ask() -> dict[str, Any]:
            return {
                f"{name} {subject}": stranger.call(
                    name, "ask", filled(method.request.DESCRIPTOR, subject, tenant.scope)
                )
                for name, method in methods(PROTOS).items()
                for subject in subjects
                if name not in LEFT_OUT
            }

        before = ask()
        tenant.fill()
        after = ask()
    denied = {question.split()[0] for question, answer in after.items() if answer.outcome == "permissionDenied"}
    assert {"PutSecret", "ListLeases", "RemoveAlias", "Sign", "GetLoginMethod", "DescribeTransitKey"} <= denied
    assert len(denied) > 70
    # A reply has a position in the log, which has moved.
    assert_alike(*({key: (it.outcome, it.message, it.reason) for key, it in side.items()} for side in (before, after)))


def test_grpc_with_the_id_of_a_key(tenant):
    site = tenant.site
    tenant.fill()
    site.claviger(f"key create {tenant.scope}/mine")
    sealed = site.claviger(f"encrypt {tenant.scope}/aes", stdin=b"pears").stdout
    mine = {"name": f"{tenant.scope}/mine"}

    def ask(connection: Connection, ciphertext: bytes, expected: str) -> dict[str, Any]:
        source = {"ciphertext": ciphertext, "key": expected}
        key_id = ciphertext[10:26]
        record = {"placement": "eu", "key_id": key_id, "cluster": "shop"}
        requests = {"Decrypt": source, "ReEncrypt": {"key": mine, "source": source}}
        requests |= {"RecordCluster": record, "ForgetCluster": record}
        answers = {method: connection.call(method, "ask", request) for method, request in requests.items()}
        found = {key: (it.outcome, it.message.replace(key_id.hex(), "ID"), it.reason) for key, it in answers.items()}
        return found | {"DecryptBatch": connection.call("DecryptBatch", "ask", {"items": [source]}).reply.items[0]}

    def on_mine(action: str) -> list[dict[str, Any]]:
        return [{"actions": [action, "reEncryptTo"], "keys": {"tenant": tenant.name, "name": "mine"}}]

    for statements, expected, outcome in [
        ([], "", "permissionDenied"),
        (on_mine("encrypt"), "", "permissionDenied"),
        (on_mine("use"), f"{tenant.scope}/aes", "permissionDenied"),
        (on_mine("use"), mine["name"], "ciphertextRejected"),
    ]:
        with tenant.connect(tenant.workload(statements)) as stranger:
            site.claviger(f"key show {tenant.scope}/mine")
            unknown = ask(stranger, of_unknown_key(sealed), expected)
            assert_alike(unknown, ask(stranger, sealed, expected))
            assert unknown["Decrypt"][0] == outcome
    with tenant.connect(tenant.workload(on_mine("use"))) as owner:
        assert ask(owner, of_unknown_key(sealed), "")["Decrypt"][0] == "ciphertextRejected"


# Vault


def vault_questions() -> Iterator[tuple[str, str, Any]]:
    body = {"data": {}, "versions": [1], "plaintext": TEXT, "input": TEXT, "ciphertext": f"vault:v1:{TEXT}"}
    routes = ["", "config", "keys", "random", "layoffs", "creds/shop", "export/public-key/aes", "datakey/wrapped/aes"]
    routes += [f"{verb}/layoffs" for verb in ("data", "metadata", "subkeys", "delete", "destroy")]
    routes += [f"{verb}/aes" for verb in ("keys", "encrypt", "decrypt", "rewrap", "sign", "hmac", "backup")]
    routes += ["keys/aes/rotate", "keys/aes/config", "encrypt/rsa", "encrypt/alias", "data/hr/layoffs", "metadata/hr"]
    mounts = ["secret", "transit", KV_MOUNT, TRANSIT_MOUNT, "orders"]
    paths = [f"{mount}/{route}".rstrip("/") for mount in mounts for route in routes]
    paths += [f"sys/{prefix}/{mount}" for mount in mounts for prefix in ("mounts", "internal/ui/mounts")]
    paths += [f"sys/leases/{verb}/orders" for verb in ("lookup", "revoke-prefix")]
    paths += ["sys/mounts", "sys/auth", "sys/internal/ui/mounts", "auth/web/role/web/role-id"]
    for path in paths:
        yield from ((method, path, None) for method in ("GET", "LIST", "DELETE"))
        yield from (("POST", path, content) for content in (body, b"{"))
    yield "POST", "sys/capabilities-self", {"paths": paths[:256]}


def test_vault(tenant, rights):
    stranger = tenant.admin.user("stranger")
    tenant.allow(stranger.principal, rights)
    # The answer about an unknown mount waits for a quorum, so the node has the policy afterwards.
    stranger.get("unknown/data/x")

    def ask() -> dict[str, Any]:
        answers = {}
        for method, path, body in vault_questions():
            answer = stranger.request(method, path, body)
            content = answer.body or {}
            answers[f"{method} {path} {type(body)}"] = (answer.status, content.get("errors"), content.get("data"))
        return answers

    before = ask()
    tenant.fill()
    assert_alike(before, ask())
    stranger.get(f"{KV_MOUNT}/data/layoffs").refused(403, "lacks the right readSecret")


def test_logins_of_the_vault_api(tenant):
    admin, issuer, forger = tenant.admin, Signer(), Signer()
    account = {"name": "web", "audiences": AUDIENCE, "namespaces": ["shop"], "serviceAccounts": ["web"]}
    documents = {
        "approle": approle_method("web"),
        "jwt": jwt_method(keys=issuer.pem),
        "unsynced": jwt_method(jwksURL="http://127.0.0.1:1/keys"),
        "kubernetes": {"type": "kubernetes", "issuer": ISSUER, "keys": [issuer.pem], "roles": [account]},
        "cert": {"type": "cert", "roles": [{"name": "web", "identities": [OPERATOR]}]},
    }
    bodies = [{}, {"name": "web"}, {"role_id": "a"}, {"role_id": "a", "secret_id": "b"}, {"jwt": forger.sign()}]
    texts = ["junk", forger.sign(), forger.service_account("shop", "web")]
    bodies += [{"role": role, "jwt": text} for role in ("web", "other") for text in texts]
    identities = [None, tenant.workload([])]

    def ask() -> dict[str, Any]:
        answers = {
            f"{method} {body} {identity}": admin.login(method, body, identity=identity)
            for method in documents
            for body in bodies
            for identity in identities
        }
        return {question: (answer.status, answer.body) for question, answer in answers.items()}

    before = ask()
    for method, document in documents.items():
        admin.put_login(method, document)
    assert_alike(before, ask())
    assert {status for status, _ in before.values()} == {400, 403}
    admin.login("jwt", {"role": "web", "jwt": issuer.sign()}).ok()


# AWS


def test_aws(tenant, rights):
    site = tenant.site
    tenant.fill()
    user = site.user(tenant.scope, "stranger", actions=[])
    tenant.allow(user["principal"], rights)
    owner, stranger = site.client(site.user(tenant.scope, "owner")), site.client(user)
    key_id = owner.describe_key(KeyId="alias/alias")["KeyMetadata"]["KeyId"]
    sealed = owner.encrypt(KeyId=key_id, Plaintext=b"pears")["CiphertextBlob"]
    owner.disable_key(KeyId=key_id)
    model = stranger.meta.service_model

    def value(shape: Any) -> Any:
        if shape.type_name == "string":
            return shape.enum[0] if shape.enum else "a" * max(1, shape.metadata.get("min", 1))
        plain = {"blob": bytes(32), "integer": 32, "boolean": True, "map": {}}
        if shape.type_name == "structure":
            return {member: value(shape.members[member]) for member in shape.required_members}
        return [value(shape.member)] if shape.type_name == "list" else plain[shape.type_name]

    def ask(key: str, alias: str, ciphertext: bytes) -> dict[str, Any]:
        answers = {}
        for method, operation in stranger.meta.method_to_api_mapping.items():
            shape = model.operation_model(operation).input_shape
            given = dict.fromkeys(("KeyId", "TargetKeyId", "DestinationKeyId"), key)
            given |= {"AliasName": alias, "CiphertextBlob": ciphertext, "NumberOfBytes": 32}
            given |= {"GranteePrincipal": user["arn"], "GrantId": "a"}
            members = {member: each for member, each in given.items() if member in shape.members}
            if not members.keys() - {"NumberOfBytes"}:
                continue
            with pytest.raises(ClientError) as failure:
                getattr(stranger, method)(**value(shape) | members)
            # The name of the alias that exists is also a word of the messages, so the other name becomes that one.
            answers[operation] = str(failure.value).replace(key, "KEY").replace("missing", "alias")
        return answers

    for key, unknown in [(key_id, other_id(key_id)), ("alias/alias", "alias/missing")]:
        for ciphertext, of_none in [(sealed, of_unknown_key(sealed)), (b"junk", b"junk")]:
            present, absent = ask(key, "alias/alias", ciphertext), ask(unknown, "alias/missing", of_none)
            assert "AccessDenied" in present["Encrypt"]
            assert_alike(absent, present)


# KMIP


def test_kmip(tenant, rights):
    site = KMIPSite(tenant.site.federation)
    stranger = site.caller(tenant=tenant.name, actions=[])
    tenant.allow(stranger.principal, rights)
    with site.connect(site.caller(tenant=tenant.name)) as own, site.connect(stranger) as connection:
        owner, client = Client(own), Client(connection)
        size = [("Cryptographic Algorithm", Enum(RSA)), ("Cryptographic Length", 2048)]
        mask = owner.template(("Cryptographic Usage Mask", SIGN), of="PrivateKey")
        pair = owner.call("CreateKeyPair", owner.template(*size, of="Common"), mask)
        destroyed = owner.create()
        owner.call("Destroy", UniqueIdentifier=destroyed)
        identifiers = [owner.create(name("orders")), owner.register_secret(b"pears"), destroyed]
        identifiers += [pair[Tag.PrivateKeyUniqueIdentifier], pair[Tag.PublicKeyUniqueIdentifier]]

        def refusal(operation: str, *payload: Any, **named: Any) -> str:
            try:
                return str(client.call(operation, *payload, **named))
            except KMIPError as error:
                return str(error)

        def ask(identifier: str) -> dict[str, str]:
            payloads: dict[str, list[Any]] = {each: [] for each in ("Get", "GetAttributes", "Activate", "Destroy")}
            payloads |= {"GetAttributeList": [], "ReKey": [], "AddAttribute": [client.attribute("x-a", "b")]}
            payloads |= {"Revoke": fields(RevocationReason=fields(RevocationReasonCode=Enum(1)))}
            payloads |= {each: fields(Data=bytes(32)) for each in ("Encrypt", "Decrypt", "Sign")}
            return {each: refusal(each, *payload, UniqueIdentifier=identifier) for each, payload in payloads.items()}

        absent = ask(str(uuid.uuid4()))
        assert absent["Get"].startswith("PermissionDenied")
        for identifier in identifiers:
            assert_alike(absent, ask(identifier))
        assert refusal("Locate", *client.search(name("orders"))) == refusal("Locate", *client.search(name("other")))
        with pytest.raises(KMIPError, match=r"^ItemNotFound"):
            owner.get(str(uuid.uuid4()))


# PKCS #11


def test_pkcs11(site, tmp_path):
    with ExitStack() as stack:
        token = stack.enter_context(Token(site.federation, rights=["generateRandom"]))
        host = stack.enter_context(Host(build_sanitized(tmp_path), token.socket)).start()

        def ask() -> dict[str, Any]:
            with pytest.raises(Refused) as failure:
                host.generate(LABEL="signer")
            return {"generate": str(failure.value), "find": host.find(CLASS=CKO.PRIVATE_KEY, LABEL="signer")}

        before = ask()
        token.create("signer")
        assert_alike(before, ask())


# Kubernetes


def test_kubernetes(tenant):
    site = tenant.site
    sys.path.append(str(ROOT / "Sources/Agents/KubernetesKMS/Protos"))
    messages, services = grpc.protos_and_services("kmsv2.proto")
    elsewhere = f"{Tenant(site).scope}/kubernetes"
    own = f"{tenant.scope}/kubernetes"
    for key in (own, elsewhere):
        site.claviger(f"key create {key}")
    plugin, neighbour = (site.federation.start_plugin(key) for key in (own, elsewhere))
    with grpc.insecure_channel(f"unix:{neighbour.socket}") as channel:
        sealed = services.KeyManagementServiceStub(channel).Encrypt(messages.EncryptRequest(plaintext=b"pears"))
    with grpc.insecure_channel(f"unix:{plugin.socket}") as channel:
        stub = services.KeyManagementServiceStub(channel)
        key_id = stub.Status(messages.StatusRequest()).key_id

        def ask(ciphertext: bytes) -> tuple[Any, str]:
            request = messages.DecryptRequest(ciphertext=ciphertext, key_id=key_id, annotations=sealed.annotations)
            with pytest.raises(grpc.RpcError) as failure:
                stub.Decrypt(request)
            return failure.value.code(), failure.value.details()

        assert ask(sealed.ciphertext) == ask(of_unknown_key(sealed.ciphertext))
        site.claviger(f"policy delete eu {tenant.name}-{plugin.socket.stem}")
        wait_for("the right is gone", lambda: ask(sealed.ciphertext)[0] == grpc.StatusCode.PERMISSION_DENIED)
        assert ask(sealed.ciphertext) == ask(of_unknown_key(sealed.ciphertext))


# The console


def test_console(tenant, rights):
    scope = tenant.scope
    questions: list[tuple[str, dict[str, Any]]] = []
    for key in (f"{scope}/{each}" for each in KEYS):
        questions += [(f"keys/{route}", {"key": key}) for route in ("show", "usage", "grants")]
        questions += [("keys/receipt", {"key": key, "version": 1}), ("keys/disable", {"key": key, "generation": "1"})]
    for path in (f"{scope}/{each}" for each in PATHS):
        questions += [(f"secrets/{route}", {"secret": path}) for route in ("history", "stop-schedule")]
        questions += [("secrets/read", {"secret": path, "version": 1}), ("secrets/list", {"folder": path})]
        questions += [("leases/list", {"scope": path})]
    questions += [(route, {"tenant": scope}) for route in ("secrets/mounts", "leases/databases")]
    questions += [("access/login", {"scope": scope, "name": "web"}), ("keys/list", {"prefix": scope})]
    questions += [("access/credentials", {"scope": scope, "user": "web"})]
    with Console(tenant.site.federation, "--identity", str(tenant.workload(rights))) as console:

        def ask() -> dict[str, Any]:
            return {f"{route} {given}": console.call(route, **given) for route, given in questions}

        before = ask()
        tenant.fill()
        assert_alike(before, ask())
    assert "lacks the right readSecret" in str(before)
