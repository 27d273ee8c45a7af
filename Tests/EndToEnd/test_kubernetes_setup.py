"""What `claviger kubernetes setup` writes, keeps and refuses. kubernetes_clusters gives its files to real servers."""

import json
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from local_federation import ROOT, Federation, Result

TOPOLOGY = str(ROOT / "topology/two-jurisdictions.yaml")
KEY = "--key=eu/acme/kubernetes"
PINNED = "claviger-eu-41ee9c47"


@pytest.fixture
def machine(programs) -> Iterator[Federation]:
    """A folder and the programs, without any node."""
    with Federation(programs) as federation:
        yield federation


def setup(machine: Federation, *options: str, cluster: str = "prod", check: bool = True) -> Result:
    common = ["--image=registry.example/claviger:0.4.0", "--out=etc", "--machine=kube-1", "--output=json"]
    return machine.claviger("kubernetes", "setup", cluster, f"--topology={TOPOLOGY}", *common, *options, check=check)


def read(machine: Federation, name: str) -> Any:
    return yaml.safe_load((machine.folder / "etc" / name).read_text(encoding="utf-8"))


def contents(folder: Path) -> dict[str, bytes]:
    return {str(path.relative_to(folder)): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


def follow(machine: Federation, report: Any, *steps: str) -> None:
    for step in report["steps"]:
        if step["id"] in steps:
            for file in step["files"]:
                if Path(file).is_absolute():
                    shutil.copy(file, machine.folder)
            for command in step["commands"]:
                machine.run("env", "CA=ca", "sh", "-c", command)


def test_the_files_fit_together(machine: Federation) -> None:
    keys = ["--key=us/no/1e3=*.*", "--key=eu/null/y=secrets,*.apps", "--key=us/no/on=deployments.apps"]
    ports = ["--metrics-address=0.0.0.0:7311", "--signer=[fe80::1%eth0]:7401"]
    report = json.loads(setup(machine, *keys, *ports, "--region=us", "--api-server-uid=1000", "--running").stdout)

    plugin = read(machine, "plugin.yaml")
    entries = read(machine, "apiserver/encryption-configuration.yaml")["resources"]
    assert [entry["resources"] for entry in entries] == [["deployments.apps"], ["*.apps", "secrets"], ["*.*"]]
    key_at = {f"unix://{socket['socket']}": socket["key"] for socket in plugin["sockets"]}
    providers = [entry["providers"][0]["kms"] for entry in entries]
    assert [key_at[provider["endpoint"]] for provider in providers] == ["us/no/on", "eu/null/y", "us/no/1e3"]
    assert len({provider["name"] for provider in providers}) == 3
    assert [entry["providers"][1:] for entry in entries] == [[{"identity": {}}]] * 3
    reading = read(machine, "apiserver/read-only-configuration.yaml")["resources"]
    assert [entry["providers"][::-1] for entry in reading] == [entry["providers"] for entry in entries]
    assert (len(plugin["endpoints"]), plugin["regions"], plugin["allowedUIDs"]) == (6, ["us"], [1000])
    assert plugin["balance"] == "region"
    policy = read(machine, f"policy-{report['providers'][1]['socketName']}.yaml")
    assert [statement["keys"] for statement in policy["statements"]] == [{"tenant": "null", "name": "y"}] * 2
    (container,) = read(machine, "claviger-kms-plugin.pod.yaml")["spec"]["containers"]
    assert container["livenessProbe"]["httpGet"] == {"host": "127.0.0.1", "port": 7311, "path": "/livez"}
    assert "--signer [fe80::1%%eth0]:7401 " in (machine.folder / "etc/claviger-plugin-renew.service").read_text()
    order = "sign accept keys policies backup plugin renewal read encrypt rewrite record"
    assert [step["id"] for step in report["steps"]] == order.split()


@pytest.mark.parametrize("umask", ["000", "077"])
def test_only_the_private_key_is_secret_whatever_the_umask(machine: Federation, umask: str) -> None:
    command = f"claviger kubernetes setup prod {KEY} --image i --out a/etc --machine m --topology {TOPOLOGY}"
    machine.run("sh", "-c", f"umask {umask}; {command}")
    modes = {path.name: path.stat().st_mode & 0o777 for path in machine.folder.rglob("*")}
    special = {"a": 0o755, "etc": 0o755, "apiserver": 0o755, "identity": 0o700, "pending-key.pem": 0o600}
    assert {name: mode for name, mode in modes.items() if mode != 0o644} == special


def test_machines_differ_only_in_their_identity_whatever_the_order_of_the_keys(machine: Federation) -> None:
    # Objects in etcd carry this name, so no release may compute another one.
    assert json.loads(setup(machine, KEY, "--key=us/acme/a=pods,events").stdout)["providers"][0]["provider"] == PINNED
    first = contents(machine.folder / "etc")
    shutil.rmtree(machine.folder / "etc")
    setup(machine, "--key=us/acme/a=events,pods", KEY, "--machine=kube-2")
    second = contents(machine.folder / "etc")
    assert {name for name in first if first[name] != second[name]} == {
        "identity/pending-key.pem",
        "identity/request.pem",
    }
    assert "livenessProbe" not in read(machine, "claviger-kms-plugin.pod.yaml")["spec"]["containers"][0]


def test_a_second_run_adds_what_is_missing_and_changes_nothing(machine: Federation) -> None:
    folder = machine.folder / "etc"
    report = json.loads(setup(machine, KEY).stdout)
    first = contents(folder)
    (folder / "plugin.yaml").unlink()
    again = json.loads(setup(machine, KEY).stdout)
    assert [file["path"] for file in again["files"] if file["written"]] == [str(folder / "plugin.yaml")]
    assert (contents(folder), again["requestedKey"]) == (first, report["requestedKey"])
    assert "the request is for" in setup(machine, KEY, "--machine=other", check=False).stderr

    machine.claviger("ca", "init", "--dir=ca", "--trust-domain=keys.example")
    follow(machine, report, "sign", "accept")
    (folder / "plugin.yaml").write_bytes(b"\xef\xbb\xbf" + first["plugin.yaml"].replace(b"\n", b"\r\n"))
    signed = contents(folder)
    assert json.loads(setup(machine, KEY).stdout)["steps"][0]["id"] == "keys"
    assert "contains the identity" in setup(machine, KEY, "--machine=other", check=False).stderr
    refused = setup(machine, KEY, "--key=us/acme/a=configmaps", check=False)
    assert (refused.code, "encryption-configuration.yaml" in refused.stderr) == (1, True)
    assert contents(folder) == signed

    (folder / "identity/cert.pem").unlink()
    assert "contains a key of an incomplete identity" in setup(machine, KEY, check=False).stderr
    assert not (folder / "identity/pending-key.pem").exists()


def test_wrong_options_are_explained_and_write_nothing(machine: Federation) -> None:
    for options, message in [
        (["--key=eu/acme"], "placement/tenant/key"),
        ([f"{KEY}=secret"], "is not in the core group, so nothing would be encrypted"),
        ([f"{KEY}=Secrets"], "lower case"),
        ([f"{KEY}="], "lower case"),
        ([f'{KEY}=a"].b'], "lower case"),
        ([f"{KEY}=*"], "write '*.'"),
        ([f"{KEY}=secrets.*"], "name each group"),
        ([f"{KEY}=events.events.k8s.io"], "write 'events'"),
        ([f"{KEY}=secrets,*."], "overlap"),
        ([KEY, f"{KEY}=pods"], "is given twice"),
        ([KEY, "--key=us/acme/a"], "would encrypt 'secrets'"),
        ([f"{KEY}=secrets,*.apps", "--key=us/acme/a=*.,deployments.apps"], "cover each other's resources"),
        ([f"--key=eu/acme/k{number}=a.g{number}" for number in range(17)], "1 to 16 keys"),
        (["--key=asia/acme/a"], "no placement 'asia'; it has eu, us"),
        ([KEY, "--region=mars"], "no region 'mars'"),
        ([KEY, "--trust-domain=other"], "the topology has keys.example"),
        ([KEY, "--machine=a/b"], "not a machine's name"),
        ([KEY, "--image=a b"], "is not an image"),
        ([KEY, "--out=my etc"], "--out: use a folder"),
        ([KEY, "--socket-dir=etc/run"], "separate folders"),
        ([KEY, f"--socket-dir=/{'a' * 100}"], "more than 107 bytes"),
        ([KEY, "--identity=admin"], "takes no --identity"),
        ([KEY, "--trust=shop.partner"], "takes no --trust"),
    ]:
        result = setup(machine, *options, check=False)
        assert (result.code, message in result.stderr) == (2, True), (options, result.stderr)
    assert "not a cluster's name" in setup(machine, KEY, cluster="Prod", check=False).stderr
    assert [*machine.folder.iterdir()] == []


def test_doubtful_options_get_a_warning(machine: Federation) -> None:
    warnings = setup(machine, f"{KEY}=configmaps", "--endpoint=eu-1.keys.svc:7201").stderr
    assert all(text in warnings for text in ("no key encrypts secrets", "its only endpoint", "a cluster's DNS"))


def test_a_signer_that_may_run_in_the_cluster_gets_a_warning(machine: Federation) -> None:
    machine.claviger("ca", "init", "--dir=ca", "--trust-domain=keys.example")
    warnings = setup(machine, KEY, "--enroll", "--signer=signer.keys.svc:7401", "--ca=ca/ca.pem").stderr
    assert "the signer at signer.keys.svc:7401 needs a cluster's DNS" in warnings


def test_nodes_that_may_run_in_the_cluster_get_a_warning(machine: Federation) -> None:
    text = (
        (ROOT / "topology/three.yaml").read_text(encoding="utf-8").replace("host: 127.0.0.1", "host: eu-1.keys.svc", 1)
    )
    (machine.folder / "inside.yaml").write_text(text, encoding="utf-8")
    options = [
        "--topology=inside.yaml",
        "--endpoint=10.0.0.1:7201",
        "--image=claviger",
        "--out=etc",
        "--machine=a",
        KEY,
    ]
    assert "whose Secrets they encrypt" in machine.claviger("kubernetes", "setup", "prod", *options).stderr


def test_the_policy_allows_what_a_plugin_does_and_nothing_else(shared_federation: Federation, tenant: str) -> None:
    cluster = tenant.rpartition("/")[2]
    key = f"{tenant}/kubernetes"
    options = ["--key", key, "--image=i", "--topology=topology.yaml", f"--out={cluster}", "--machine=m"]
    report = shared_federation.json("kubernetes", "setup", cluster, *options)
    follow(shared_federation, report, "keys", "policies")
    shared_federation.claviger("key", "create", f"{key}-2")

    def allows(action: str, *context: str, key: str = key, principal: str = report["identity"]) -> Any:
        question = [key, f"--principal={principal}", f"--action={action}", *context]
        return shared_federation.json("policy", "explain", *question)["allowed"]

    seed = "--context=kubernetes.io/key-id=x"
    assert allows("describeKey") and allows("encrypt", seed) and allows("decrypt", seed)
    assert not allows("decrypt") and not allows("rotateKey") and not allows("decrypt", seed, key=f"{key}-2")
    assert not allows("decrypt", seed, principal=report["identity"].replace(cluster, "other"))


@pytest.mark.parametrize(("options", "name"), [([], "$(MACHINE)"), (["--machine=plugin"], "plugin")])
def test_a_pod_that_enrolls_needs_no_secret_and_no_step(machine: Federation, options: list[str], name: str) -> None:
    machine.claviger("ca", "init", "--dir=ca", "--trust-domain=keys.example")
    common = ["kubernetes", "setup", "prod", KEY, f"--topology={TOPOLOGY}", "--image=claviger:0.4.0", "--out=etc"]
    report = machine.json(*common, "--enroll", "--signer=signer.example:7401", "--ca=ca/ca.pem", *options)

    files = contents(machine.folder / "etc")
    assert [path for path, text in files.items() if b"PRIVATE" in text or path.startswith("identity")] == []
    assert files["signer-ca.pem"] == (machine.folder / "ca/ca.pem").read_bytes()
    order = "callers keys policies backup plugin encrypt rewrite record"
    assert [step["id"] for step in report["steps"]] == order.split()
    (given,) = read(machine, "signer-callers.yaml")["clusters"]["prod"]["machines"]["names"]
    assert report["identity"] == f"spiffe://keys.example/{given}"
    pod = read(machine, "claviger-kms-plugin.pod.yaml")["spec"]
    (enroll,), (plugin, renew) = pod["initContainers"], pod["containers"]
    assert (enroll["args"][-2:], plugin["name"], renew["args"][-1]) == (["--wait", "10m"], "plugin", "--follow")
    assert f"spiffe://keys.example/workload/kubernetes/prod/{name}" in enroll["args"]
    volumes = {volume["name"]: volume["hostPath"] for volume in pod["volumes"]}
    assert {mount["name"] for container in (enroll, plugin) for mount in container["volumeMounts"]} == set(volumes)
    assert volumes["machine-key"] == {"path": "/etc/kubernetes/pki/apiserver-etcd-client.key", "type": "File"}


@pytest.mark.parametrize(
    ("options", "words"),
    [
        (["--enroll", "--ca=ca/ca.pem"], "requires --signer and --ca"),
        (["--ca=ca/ca.pem"], "require --enroll"),
        (["--enroll", "--signer=a:1", "--ca=ca/ca-key.pem"], "not a certificate"),
        (["--enroll", "--signer=a:1", "--ca=ca/ca.pem"], "does not belong to keys.example"),
        (["--enroll", "--signer=a:1", "--ca=ca/ca.pem", "--machine-key=/key"], "both"),
    ],
)
def test_wrong_options_for_enrollment_write_nothing(machine: Federation, options: list[str], words: str) -> None:
    machine.claviger("ca", "init", "--dir=ca", "--trust-domain=other.example")

    assert words in setup(machine, KEY, *options, check=False).stderr
    assert not (machine.folder / "etc").exists()
