"""Programs that use the PKCS #11 module while regions die."""

import signal
import ssl
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from grpc_calls import search
from pkcs11_programs import Reader, Website, needs_programs
from pkcs11_site import PIN, Host, Refused, Token, verify_ecdsa

from local_federation import ROOT, wait_for

pytestmark = needs_programs

VISITORS = 4
DIGEST = bytes(range(32))


def test_nginx_under_load_fails_no_handshake_while_a_region_dies(federation):
    with Token(federation, "--region", "eu-west", name="acme") as token:
        reader = Reader(token, PIN)
        reader.make_keys()
        workers: list[bytes] = []
        is_over = threading.Event()

        def keep_visiting(version):
            while not is_over.is_set():
                workers.append(website.visit(version))

        def let_pass(count):
            goal = len(workers) + count
            wait_for(f"{count} handshakes are made", lambda: len(workers) >= goal or any(v.done() for v in visitors))

        with Website(reader).running() as website, ThreadPoolExecutor(VISITORS) as pool:
            versions = [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3] * (VISITORS // 2)
            visitors = [pool.submit(keep_visiting, version) for version in versions]
            try:
                let_pass(200)
                signed = search(federation, "eu", "--action", "sign")
                assert "eu-west" in {record["node"] for record in signed}
                # A region that dies closes no connection, so the node first falls silent.
                federation.run("kill", "-STOP", (federation.directory / "nodes/eu-west/pid").read_text().strip())
                let_pass(200)
                federation.kill("eu-west")
                # New workers search for the key again.
                before = set(workers)
                website.server.send_signal(signal.SIGHUP)
                wait_for("a new worker answers", lambda: workers[-1] not in before or any(v.done() for v in visitors))
                let_pass(200)
            finally:
                is_over.set()
            for visitor in visitors:
                visitor.result()
        assert len(workers) >= 600 and "a call fails" not in token.log()


def test_without_a_quorum_a_key_signs_until_it_is_stale_and_again_afterwards(
    start_federation, sanitized_library, tmp_path
):
    topology = tmp_path / "topology.yaml"
    topology.write_text((ROOT / "topology/three.yaml").read_text().replace("maxStaleness: 60s", "maxStaleness: 20s"))
    federation = start_federation(topology)
    with Token(federation) as token, Host(sanitized_library, token.socket) as host:
        public = token.create("web")
        key = host.start().private_key("web")
        federation.kill("eu-west", "eu-central")
        assert host.private_key("web") == key
        verify_ecdsa(public, host.sign(key, DIGEST), DIGEST)

        with pytest.raises(Refused, match=r"^DEVICE_ERROR$"):
            wait_for("the last holder is too stale", lambda: not host.sign(key, DIGEST))
        assert "C_Sign gives 0x30: stale" in token.log()

        federation.start("eu-west")
        verify_ecdsa(public, host.sign(key, DIGEST), DIGEST)
