"""A plugin of pytest with a key service and a node that it seals. `bench.kinds` chooses the service."""

import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest
from vault_site import BAO

from key_services import kmip, real
from key_services.bench import CLASSES, Node, require
from key_services.front import KeyService
from local_federation import Federation


@pytest.fixture(scope="session")
def moto(tmp_path_factory) -> Iterator[real.Backend]:
    require(real.MOTO_PYTHON)
    with real.running("aws", tmp_path_factory.mktemp("moto")) as backend:
        yield backend


@pytest.fixture(scope="session")
def bao(tmp_path_factory) -> Iterator[real.Backend]:
    require(real.MOTO_PYTHON, BAO)
    with real.running("transit", tmp_path_factory.mktemp("bao")) as backend:
        yield backend


@pytest.fixture(scope="session")
def pykmip(tmp_path_factory, lender: Federation) -> Iterator[kmip.PyKMIP]:
    require(kmip.PYKMIP)
    authority = lender.directory / "nodes/eu-north/identity/ca.pem"
    with kmip.running(tmp_path_factory.mktemp("pykmip"), authority) as backend:
        yield backend


@pytest.fixture
def service(request, tmp_path: Path) -> Iterator[KeyService | kmip.KMIP]:
    if request.param == "kmip":
        with kmip.KMIP(request.getfixturevalue("pykmip")) as front:
            yield front
        return
    arguments = []
    if request.param == "aws":
        arguments = [request.getfixturevalue("moto")]
    if request.param == "transit":
        authority = request.getfixturevalue("lender").directory / "nodes/eu-north/identity/ca.pem"
        arguments = [request.getfixturevalue("bao"), authority]
    with CLASSES[request.param](tmp_path, *arguments) as service:
        yield service


@pytest.fixture
def node(lender: Federation, service: KeyService | kmip.KMIP) -> Iterator[Node]:
    # The path of the control socket may have only 107 bytes.
    with tempfile.TemporaryDirectory(prefix="claviger-") as folder:
        node = Node(lender, Path(folder))
        node.service = service
        node.passphrase.unlink()
        node.configure(kms=service.seal())
        yield node
        node.kill()
