"""What the tests of the console's pages share."""

import json
import secrets
from contextlib import closing
from typing import Any

from grpc_calls import PROTOS, Connection

from local_console import Browser, Console
from local_federation import Federation

MARKUP = "<img src=x onerror=console.log(1)><b>&amp;"


def result(console: Console, route: str, **fields: object) -> Any:
    answer = console.call(route, **fields)
    assert "error" not in answer, answer
    return answer["result"]


def create_keys(federation: Federation, names: list[str], *options: str) -> None:
    federation.claviger("key", "create", "--file", "-", *options, stdin="\n".join(names).encode())


def call_as_operator(federation: Federation, method: str, **fields: Any) -> Any:
    """Makes one gRPC call at the leader of `eu`, and returns its reply."""
    identity = federation.directory / "identities/admin"
    protos = (*PROTOS, "kubernetes_service.proto", "mount_service.proto", "federation_service.proto")
    with closing(Connection(federation, federation.leader("eu") or "eu-west", identity, protos)) as connection:
        answer = connection.call(method, secrets.token_hex(8), fields)
    assert answer.outcome == "ok", answer
    return answer.reply


def record_cluster(federation: Federation, key: str, cluster: str, objects: int) -> None:
    """Records that a live cluster has secrets under version 1 of the key."""
    key_id = bytes.fromhex(federation.json("key", "show", key)["id"])
    began = call_as_operator(federation, "ListClusterRecords", placement="eu").read_at
    counts = [{"resource": "secrets", "version": 1, "objects": objects}]
    fields = {"placement": "eu", "key_id": key_id, "cluster": cluster, "live": True, "began": began, "counts": counts}
    call_as_operator(federation, "RecordCluster", **fields)


def events(step: Any) -> list[Any]:
    return [json.loads(row["json"]) for row in step["rows"]]


def column(browser: Browser, number: int, table: str) -> list[str]:
    """Waits until the table with this label is complete, and returns the texts of one column."""
    browser.find(f"[aria-label='{table}']")
    browser.wait_for("nothing loads", lambda: not browser.all("[aria-busy]"))
    return browser.text(f"[aria-label='{table}'] td:nth-child({number})").splitlines()


def search(browser: Browser, **values: str) -> None:
    """Fills the page's form, submits it with Enter, and waits for the new page."""
    form = browser.find("form[role=search]")
    for name, value in values.items():
        box = browser.find(f"form[role=search] [name='{name}']")
        box.clear()
        box.send_keys(value)
    box.send_keys("\n")
    browser.wait_for("the form is replaced", lambda: browser.all("form[role=search]") not in ([], [form]))


def assert_no_markup(browser: Browser) -> None:
    assert not browser.all("main img, main b, dialog img, dialog b")
