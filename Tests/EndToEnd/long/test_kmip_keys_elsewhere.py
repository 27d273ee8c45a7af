"""The keys of KMIP clients in the other protocols, in the console, in restores, and before former releases."""

import base64

import pytest
from aws_site import refused, three_nodes
from console_pages import MARKUP, assert_no_markup, column
from kmip_messages import ACTIVE, PRE_ACTIVE, RSA, SIGN, Client, Enum, KMIPError, name
from kmip_probes import DENIED, UNBOUND, visit
from kmip_site import ALL_RIGHTS, KMIPSite, write_certificate
from kmip_tenant import new_tenant
from releases import released, since
from restore_site import RestoreSite
from vault_site import VaultSite

from local_federation import ROOT, Federation, Programs

MATERIAL = bytes(range(64, 96))
LONGEST_SECRET = bytes(range(256)) * 16


def create_pair(client: Client) -> list[str]:
    size = [("Cryptographic Algorithm", Enum(RSA)), ("Cryptographic Length", 2048)]
    own = client.template(("Cryptographic Usage Mask", SIGN), of="PrivateKey")
    return [half.value for half in client.call("CreateKeyPair", client.template(*size, of="Common"), own).value]


@pytest.fixture
def guest(kmip_site):
    with new_tenant(kmip_site) as tenant:
        yield tenant


@pytest.fixture
def acme(start_kmip_site, tmp_path):
    """The tenant acme in a federation of its own, which has HTTP ports too."""
    with new_tenant(start_kmip_site(three_nodes(tmp_path)), "acme") as tenant:
        yield tenant


def test_other_protocols_manage_a_raw_key_and_can_do_nothing_else_with_it(acme):
    site, client = VaultSite(acme.site.federation), acme.client
    identifier = client.activate(client.register(MATERIAL))
    secret = client.activate(client.register_secret(MATERIAL))
    (site.folder / "material").write_bytes(MATERIAL)
    site.claviger("key create eu/acme/inbound --algorithm ml-kem-768 --purpose import")
    site.claviger("key create eu/acme/orders")
    (site.folder / "to.pem").write_bytes(site.claviger("key public eu/acme/inbound").stdout)
    sealed = site.claviger("encrypt eu/acme/orders", stdin=b"x").stdout
    importing = "--wrapping-key eu/acme/inbound --material material"
    kms = site.client(site.user(actions=[*ALL_RIGHTS, "exportKey"]))
    vault = site.caller("eu/acme")
    vault.allow(["exportKey", "releaseKey"], keys={"tenant": "acme"})
    data = base64.b64encode(b"x").decode()

    for current in [identifier, secret]:
        key = acme.key(current)
        uses = ["encrypt", "encrypt --stream", "reencrypt", "mac", "sign", "data-key"]
        for line in [f"{use} {key}" for use in uses]:
            assert "only KMIP clients can use" in site.claviger(line, stdin=sealed, check=False).stderr, line
        changes = ["rotate", "auto-rotate --age 30d", "export --to to.pem", f"import --new-version {importing}"]
        for line in [f"key {change} {key}" for change in changes]:
            assert site.claviger(line, check=False).code == 1, line
        refused("UnsupportedOperation", kms.encrypt, KeyId=current, Plaintext=b"x")
        refused("UnsupportedOperation", kms.generate_data_key, KeyId=current, KeySpec="AES_256")
        paths = ["encrypt/{}", "hmac/{}", "datakey/plaintext/{}", "keys/{}/rotate"]
        short = key.removeprefix("eu/acme/")
        for path in paths:
            assert vault.post(f"transit/{path.format(short)}", {"plaintext": data, "input": data}).status >= 400, path
        for path in ["export/encryption-key/{}", "export/hmac-key/{}", "backup/{}"]:
            assert vault.get(f"transit/{path.format(short)}").status >= 400, path
        assert len(site.json(f"key show {key}")["versions"]) == 1

        site.claviger(f"key tag {key} team=storage")
        kms.disable_key(KeyId=current)
        with pytest.raises(KMIPError, match="PermissionDenied"):
            client.get(current)
        site.claviger(f"key enable {key}")
        assert client.get(current) == MATERIAL
    # Without --material it is the node that refuses.
    for source in [importing, "--wrapping-key eu/acme/inbound"]:
        copy = site.claviger(f"key import eu/acme/copy --algorithm raw-aes-256 {source}", stdin=sealed, check=False)
        assert "cannot be imported" in copy.stderr, source
    assert not {identifier, secret} & {key["KeyId"] for key in kms.list_keys()["Keys"]}


def test_a_pair_is_an_ordinary_key_once_its_client_has_activated_it(guest):
    kmip, client = guest.site, guest.client
    private, _ = create_pair(client)
    for line in [f"sign {guest.key(private)}", f"key rotate {guest.key(private)}"]:
        assert "pre-active" in kmip.claviger(line, check=False).stderr, line
    assert "stays pre-active" in kmip.claviger(f"key enable {guest.key(private)}").stderr
    client.activate(private)
    assert kmip.federation.claviger("sign", guest.key(private), stdin=b"x").stdout


def test_objects_survive_a_turnover_and_the_loss_of_every_disk(acme):
    site, client = RestoreSite(acme.site.federation), acme.client
    notes = [(f"x-note-{number:02}", "n" * 245) for number in range(63)]
    key = client.activate(client.register(MATERIAL, name("disks"), *notes))
    secret = client.register_secret(LONGEST_SECRET, name("password"))
    pair = create_pair(client)
    public = client.get(pair[1])
    site.claviger("placement turnover eu --tenant-keys --wait")
    assert client.get(secret) == LONGEST_SECRET
    site.back_up()
    site.lose_everything()
    site.insist(f"{site.release()} --yes")
    site.insist("key create eu/acme/later")

    with acme.site.connect(acme.caller) as connection:
        client = Client(connection)
        assert client.locate() == [key, secret, *pair]
        assert client.locate(name("disks"), notes[-1]) == [key]
        assert [client.values(each, "State") for each in [key, secret]] == [[ACTIVE], [PRE_ACTIVE]]
        assert [client.get(each) for each in [key, secret, pair[1]]] == [MATERIAL, LONGEST_SECRET, public]
        with pytest.raises(KMIPError, match="InvalidField"):
            client.create(name("password"))


def test_a_destroyed_key_is_restored_without_the_name_that_its_successor_has(acme):
    site, client = RestoreSite(acme.site.federation), acme.client
    first = client.register_secret(LONGEST_SECRET, name("disks"), ("x-mark", "first"))
    site.back_up()
    client.call("Destroy", UniqueIdentifier=first)
    site.claviger(f"key destroy {acme.key(first)} --even-if-used")
    successor = client.create(name("disks"))
    site.name_approvers()
    restore = f"{site.release()} --key {acme.key(first)} --yes"
    assert "approvalRequired" in site.refusal(restore)
    site.approve()
    site.claviger(restore)

    assert client.locate(name("disks")) == [successor]
    assert client.locate(("x-mark", "first")) == [first] and client.get(first) == LONGEST_SECRET


@pytest.mark.parametrize("version", since("0.1"))
def test_a_released_command_line_shows_and_disables_the_new_keys(guest, version):
    kmip, client = guest.site, guest.client
    identifiers = [client.create(), client.register_secret(MATERIAL), create_pair(client)[0]]
    client.get(identifiers[0])
    former = str(released(version).folder / "claviger")
    listed = kmip.federation.run(former, "key", "list", f"{guest.scope}/").text
    for key in map(guest.key, identifiers):
        assert key in listed and key in kmip.federation.run(former, "key", "show", key).text
        kmip.federation.run(former, "key", "disable", key)
        assert kmip.federation.run(former, "encrypt", key, stdin=b"x", check=False).code == 1


def test_no_raw_key_and_no_binding_is_made_before_the_upgrade_is_finished(programs: Programs, tmp_path):
    client = write_certificate(tmp_path / "client")
    create = "key create eu/acme/disks --algorithm raw-aes-256 --releasable"
    bind = f"kmip bind eu client --tenant acme --cert {client}/cert.pem"
    with Federation(released("0.2")) as federation:
        federation.up()
        site = RestoreSite(federation)
        federation.programs = programs
        KMIPSite.prepare(federation, ROOT / "topology/three.yaml")
        for node in federation.endpoints():
            site.refusal(create)
            site.refusal(bind)
            federation.kill(node)
            federation.start(node)
        kmip = KMIPSite(federation)
        context = kmip.context(client)
        # The certificates that release 0.2 has issued name no host.
        context.check_hostname = False
        for line in (create, bind):
            site.told(line, "finish the upgrade first")
        assert site.json("kmip list eu") == []
        assert visit(kmip, context).startswith(UNBOUND)

        site.insist("cluster upgrade")
        site.insist(create)
        site.insist(bind)
        assert visit(kmip, context).startswith(DENIED)


def test_the_console_shows_attributes_and_releases_and_creates_a_releasable_key(guest, start_console, browser):
    client = guest.client
    identifier = client.create(name(MARKUP))
    client.get(identifier)
    console = start_console(guest.site.federation)
    browser.log_in(console, f"/keys?placement=eu&begins={guest.caller.tenant}/")
    browser.click(guest.key(identifier).removeprefix("eu/"), "td a")
    browser.find("h1", "pre-active")
    assert {identifier, MARKUP} <= set(column(browser, 2, "KMIP attributes"))
    assert guest.caller.name in column(browser, 1, "Releases")[0] and "Rotate" not in browser.text("main button")
    assert_no_markup(browser)

    browser.log_in(console, "/keys?placement=eu")
    browser.click("Create a key", "button")
    browser.find("dialog [name=name]").send_keys(f"{guest.scope}/disks")
    browser.find("dialog [name=algorithm]").send_keys("raw-aes-256")
    browser.find("dialog [name=releasable]").click()
    browser.find("dialog .command", "--algorithm raw-aes-256 --releasable")
    browser.click("Create")
    browser.find(".facts", "KMIP clients can fetch it")
    assert len(client.get(*client.locate(name("disks")))) == 32
