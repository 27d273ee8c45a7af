"""`claviger kubernetes inspect` with a real etcd, whose keys the tests write themselves."""

import base64
import json
import random
import socket
import threading
from collections import Counter
from contextlib import ExitStack, contextmanager, suppress
from http.client import HTTPConnection
from urllib.parse import urlsplit

import pytest
from etcd_files import NAMESPACE, PLAINTEXT, kms_v2, wrapped_seed

from kubernetes_demo.etcd import Etcd
from kubernetes_demo.exchange import TIMEOUT_SECONDS, exchange
from local_federation import Federation
from local_federation.ports import HOST


@pytest.fixture
def site(programs):
    """A folder without a federation."""
    with Federation(programs) as folder:
        yield folder


@pytest.fixture
def start_etcd(site):
    with ExitStack() as cleanup:

        def start(name="etcd", tls=()):
            etcd = Etcd(site, name=name, tls=tls)
            cleanup.callback(etcd.kill)
            etcd.start()
            return etcd

        yield start


def write(etcd, changes):
    """Applies the changes in one transaction. None deletes the key."""

    def operation(key, value):
        fields = {"key": base64.b64encode(key.encode()).decode()}
        if value is None:
            return {"request_delete_range": fields}
        return {"request_put": {**fields, "value": base64.b64encode(value).decode()}}

    connection = HTTPConnection(HOST, urlsplit(etcd.url).port, timeout=TIMEOUT_SECONDS)
    answer = exchange(connection, "/v3/kv/txn", body={"success": [operation(*c) for c in changes]}, headers={})
    return answer["header"]["revision"]


def inspect(site, *options):
    return site.claviger("kubernetes", "inspect", *options, check=False)


def versions(site, *options):
    """How many Secrets each version has."""
    report = site.json("kubernetes", "inspect", *options)
    return {row["version"]: row["objects"] for row in report["counts"] if row["resource"] == "secrets"}


def secrets(names, *, version, size=0):
    return [
        (f"/registry/secrets/a/{name}", kms_v2(wrapped_seed(version), key_id="clv1-" + "0" * size)) for name in names
    ]


@contextmanager
def relay(etcd, action):
    """Yields a URL that leads to etcd. `action` runs once, before the first Secret reaches the client."""
    pending = [action]

    def copy(source, target):
        with suppress(OSError):
            while chunk := source.recv(1 << 16):
                if pending and b"k8s:enc:" in chunk:
                    pending.pop()()
                target.sendall(chunk)

    def serve():
        with listener.accept()[0] as client, socket.create_connection((HOST, urlsplit(etcd.url).port)) as server:
            threading.Thread(target=copy, args=(server, client), daemon=True).start()
            copy(client, server)

    with socket.create_server((HOST, 0)) as listener:
        threading.Thread(target=serve, daemon=True).start()
        yield f"http://{HOST}:{listener.getsockname()[1]}"
    assert not pending


def test_etcd_its_snapshot_and_its_file_agree_after_random_changes(site, start_etcd):
    etcd = start_etcd()
    write(etcd, [NAMESPACE])
    etcd.control("snapshot", "save", "tiny.db")
    chance = random.Random(1)
    model = {}
    for batch in range(60):
        version = chance.choice([1, 2, 3, 4, None])
        names = chance.sample(range(1500), 100)
        changes = secrets(names, version=version or 1, size=chance.choice([0, 100, 6000]))
        revision = write(etcd, [(key, value if version else None) for key, value in changes])
        model.update(dict.fromkeys(names, version))
        if batch == 30:
            etcd.control("compact", "--physical", revision)
            etcd.control("defrag")
    expected = Counter(version for version in model.values() if version)
    etcd.control("snapshot", "save", "etcd.db")

    assert versions(site, "--etcd", etcd.url) == versions(site, "--snapshot", "etcd.db") == expected
    assert site.json("kubernetes", "inspect", "--snapshot", "etcd.db")["sources"][0]["revision"] == int(revision)
    # The keys of this snapshot lie within the page of the buckets.
    assert site.json("kubernetes", "inspect", "--snapshot", "tiny.db")["objects"] == 1
    assert "a running etcd is using it" in inspect(site, "--snapshot", str(etcd.database)).stderr
    etcd.kill()
    assert versions(site, "--snapshot", str(etcd.database)) == expected


def test_a_page_of_large_objects_is_asked_for_in_parts(site, start_etcd):
    etcd = start_etcd()
    write(etcd, [NAMESPACE])
    for start in range(0, 600, 100):
        write(etcd, secrets(range(start, start + 100), version=1))
    for number in range(36):
        etcd.control("put", f"/registry/secrets/a/large-{number}", stdin=PLAINTEXT + bytes(1 << 20))

    assert versions(site, "--etcd", etcd.url) == {1: 600, None: 36}


def test_the_counts_are_those_of_one_revision_even_if_etcd_compacts_it(site, start_etcd):
    etcd = start_etcd()
    write(etcd, [NAMESPACE, *secrets(range(100), version=1)])

    with relay(etcd, lambda: write(etcd, secrets(range(100), version=2))) as url:
        assert versions(site, "--etcd", url) == {1: 100}
    with relay(etcd, lambda: etcd.control("compact", write(etcd, secrets(range(100), version=3)))) as url:
        assert versions(site, "--etcd", url) == {3: 100}


def test_several_members_and_several_clusters_are_told_apart(site, start_etcd):
    main = start_etcd("main")
    override = start_etcd("override")
    dead = f"http://{HOST}:{site.ports.reserve()}"
    write(main, [NAMESPACE])
    assert "has no key below /registry/" in inspect(site, "--etcd", main.url, "--etcd", override.url).stderr
    write(override, secrets(["one"], version=1))

    assert versions(site, "--etcd", f"{dead},{main.url}", "--etcd", override.url) == {1: 1}
    assert "No secrets were found" in inspect(site, "--etcd", main.url).text
    for options, cause in {
        (f"{main.url},{override.url}",): "belong to different etcd clusters",
        (main.url, "--etcd", main.url): "would count twice",
        (override.url,): "not a whole cluster",
        (main.url, "--prefix", "/kubernetes.io"): "has no key below /kubernetes.io/",
        (dead,): "nothing listens there",
    }.items():
        result = inspect(site, "--etcd", *options)
        assert result.code == 1 and cause in result.stderr


def test_https_at_an_etcd_without_tls_names_the_scheme(site, start_etcd):
    refused = inspect(site, "--etcd", start_etcd().url.replace("http://", "https://"))

    assert refused.code == 1
    assert "as an etcd without TLS does; such an etcd needs http://" in refused.stderr


def test_mutual_tls_works_as_kubeadm_sets_it_up(site, start_etcd):
    def certify(name, *options):
        key = ["-newkey", "rsa:2048", "-nodes", "-keyout", f"{name}.key"]
        site.run("openssl", "req", "-x509", *key, "-subj", f"/CN={name}", "-out", f"{name}.crt", *options)

    issued = ["-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE"]
    certify("ca")
    certify("stranger")
    certify("server", *issued, "-addext", f"subjectAltName=IP:{HOST}")
    certify("client", *issued, "-addext", "extendedKeyUsage=clientAuth")
    tls = ["--cert-file=server.crt", "--key-file=server.key", "--trusted-ca-file=ca.crt", "--client-cert-auth"]
    etcd = start_etcd(tls=tls)
    write(etcd, [NAMESPACE, ("/registry/secrets/a/b", PLAINTEXT)])

    def connect(*, url=etcd.tls_url, authority="ca", certificate="client", key="client"):
        files = ["--etcd-ca", f"{authority}.crt", "--etcd-cert", f"{certificate}.crt", "--etcd-key", f"{key}.key"]
        return inspect(site, "--etcd", url, *files, "--output", "json")

    assert json.loads(connect().stdout)["objects"] == 2
    assert "not issued by a trusted authority" in connect(authority="stranger").stderr
    assert "it refuses the certificate" in connect(certificate="stranger", key="stranger").stderr
    assert "does not belong to the certificate" in connect(key="stranger").stderr
    certify("server", *issued, "-addext", "subjectAltName=DNS:other.test")
    assert "does not name this host" in connect(url=start_etcd("other", tls=tls).tls_url).stderr
