"""One script against Claviger and against OpenBao, each with the same PostgreSQL behind it."""

import secrets
from contextlib import contextmanager

from database_servers import PostgreSQL, needs_databases
from database_site import Shop
from vault_site import BAO

from local_federation import Server

pytestmark = needs_databases


@contextmanager
def openbao(neighbour, database):
    """Yields the root of a development server that has the role `reader`."""
    site = neighbour.site
    address = f"127.0.0.1:{site.federation.ports.reserve()}"
    root = neighbour.with_token(secrets.token_hex(8)).at(f"http://{address}")
    options = ["-dev", "-dev-no-store-token", f"-dev-root-token-id={root.token}", f"-dev-listen-address={address}"]
    log = site.folder / f"openbao-{root.tenant}.log"
    server = Server([str(BAO), "server", *options], log=log, environment=site.environment(url=root.url))
    try:
        server.start(is_ready=lambda: "Root Token" in log.read_text())
        root.post("sys/mounts/database", {"type": "database"}).ok()
        url = f"postgresql://claviger:{database.admin_password}@127.0.0.1:{database.port}/shop?sslmode=disable"
        connection = {"plugin_name": "postgresql-database-plugin", "connection_url": url, "allowed_roles": "*"}
        root.post("database/config/shop", connection).ok()
        role = {
            "db_name": "shop",
            "creation_statements": """CREATE USER "{{name}}" PASSWORD '{{password}}' IN ROLE shop_reader""",
            "revocation_statements": 'DROP USER "{{name}}"',
            "default_ttl": "1h",
            "max_ttl": "24h",
        }
        root.post("database/roles/reader", role).ok()
        yield root
    finally:
        server.kill()


def shape(value):
    """Returns the names of all fields, and the types of their values."""
    if isinstance(value, dict):
        return {name: shape(member) for name, member in value.items()}
    if isinstance(value, list):
        return sorted({str(shape(item)) for item in value})
    return value if isinstance(value, bool) else type(value).__name__


def script(caller, database):
    """Returns the status and the shape of each answer, by a name for its request."""
    answers = {}

    def note(name, answer):
        answers[name] = (answer.status, shape(answer.body))
        return answer.body

    made = note("creds", caller.get("database/creds/reader"))
    login = made["data"]["username"], made["data"]["password"]
    assert made["lease_id"].startswith("database/creds/reader/") and made["lease_duration"] == 3600
    assert database.admits(*login)
    lease = {"lease_id": made["lease_id"]}
    note("lookup", caller.post("sys/leases/lookup", lease))
    assert note("renew", caller.post("sys/leases/renew", {**lease, "increment": 7200}))["lease_duration"] == 7200
    note("renew by path", caller.post(f"sys/leases/renew/{made['lease_id']}"))
    capped = note("renew beyond the limit", caller.post("sys/leases/renew", {**lease, "increment": "48h"}))
    assert 23 * 3600 < capped["lease_duration"] <= 24 * 3600
    note("lookup after a renewal", caller.post("sys/leases/lookup", lease))
    assert note("list folders", caller.request("LIST", "sys/leases/lookup/database/"))["data"]["keys"] == ["creds/"]
    listed = note("list", caller.request("LIST", "sys/leases/lookup/database/creds/reader/"))
    assert listed["data"]["keys"] == [made["lease_id"].rpartition("/")[2]]
    note("revoke", caller.post("sys/leases/revoke", lease))
    assert not database.admits(*login)
    note("revoke again", caller.post("sys/leases/revoke", lease))
    note("lookup of a revoked lease", caller.post("sys/leases/lookup", lease))
    note("renew of a revoked lease", caller.post("sys/leases/renew", lease))
    note("lookup without an ID", caller.post("sys/leases/lookup", {}))
    note("unknown role", caller.get("database/creds/nobody"))
    note("no token", caller.with_token("s.wrong").get("database/creds/reader"))
    second = caller.get("database/creds/reader").data
    note("revoke-prefix", caller.post("sys/leases/revoke-prefix/database/creds/reader"))
    assert not database.admits(second["username"], second["password"])
    note("empty list", caller.request("LIST", "sys/leases/lookup/database/creds/reader/"))
    third = {"lease_id": caller.get("database/creds/reader").body["lease_id"], "sync": False}
    answers["revoke without waiting"] = caller.post("sys/leases/revoke", third).status
    return answers


def test_claviger_answers_with_the_fields_and_types_of_openbao(vault_site):
    with PostgreSQL() as database, Shop(vault_site, database) as shop, openbao(shop.caller, database) as root:
        shop.program().start()
        assert script(shop.caller, database) == script(root, database)
