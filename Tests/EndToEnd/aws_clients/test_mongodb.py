"""MongoDB's field encryption, whose library reads HTTP with a parser of its own."""

import os
import shutil

import pytest
from aws_site import AWSSite, snippet, three_nodes
from page_blocks import shown_output

from local_federation import ROOT, Server
from local_federation.ports import listens

MONGOD = shutil.which("mongod", path=os.pathsep.join([str(ROOT / ".build/mongod/bin"), *os.get_exec_path()]))
# A new process has no cached data key, so it must call Decrypt.
READ_ALL = """
print([encryption.decrypt(order["card"]) for order in client.shop.orders.find()])
assert b"4111" not in client.shop.orders.find_raw_batches().next()
"""

pytestmark = pytest.mark.skipif(not MONGOD, reason="SKIPPED: there is no mongod; run make deps-aws")


def test_fields_are_encrypted_and_decrypted_also_after_the_loss_of_a_region(start_federation, tmp_path):
    site = AWSSite(start_federation(three_nodes(tmp_path)))
    user = site.user()
    arn = site.client(user).create_key()["KeyMetadata"]["Arn"]
    port = site.federation.ports.reserve()
    (tmp_path / "data").mkdir()
    options = f"--dbpath {tmp_path}/data --bind_ip 127.0.0.1 --port {port} --nounixsocket --wiredTigerCacheSizeGB 0.25"
    mongod = Server([MONGOD, *options.split()], log=tmp_path / "mongod.log", environment=site.environment())
    writing = snippet("aws-clients.md", "MongoDB").replace("127.0.0.1:27017", f"127.0.0.1:{port}")
    reading = writing[: writing.index("master = ")] + READ_ALL

    def run(program, url):
        (site.folder / "snippet.py").write_text(program)
        variables = {**site.environment(user, url), "KEY_ARN": arn, "AWS_CA_BUNDLE": site.authority}
        return site.shell("python snippet.py", variables).text

    try:
        mongod.start(is_ready=lambda: listens(port))
        with site.proxy(f"--certificate {site.federation.directory}/nodes/eu-north/identity") as proxy:
            assert run(writing, proxy) == shown_output("aws-clients.md", "MongoDB")
            assert run(writing, site.url("eu-central")) == "4111 1111\n"
            site.federation.kill("eu-west")
            assert run(writing, proxy) == "4111 1111\n"
            assert run(reading, proxy) == f"{['4111 1111'] * 3}\n"
    finally:
        mongod.kill()
