"""Fixtures that run real federations. CLAVIGER_BIN names the folder with the programs (default: .build/debug).

Every test file loads this one. So a fixture imports its helpers itself, and a file that does not use the fixture
neither pays for their libraries nor depends on them.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from local_federation import ROOT, Federation, Programs, RunError
from local_federation.signals import interrupt_on_signals

if TYPE_CHECKING:
    from cluster_administrator import Administrator
    from installed_chart import InstalledChart
    from kmip_site import KMIPSite
    from page_reader import Reader
    from partner_site import PartnerSite
    from vault_site import Caller, VaultSite

    from disaster_driver.scene import Scene
    from local_clusters import ClusterPlan, Site
    from local_console import Browser, Console

# The federations and clusters that exist at the moment. Their logs are added to the report of a failure.
FEDERATIONS: list[Federation | Site] = []


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport():
    report = yield
    if report.failed:
        report.sections.extend((f"Logs in {federation.folder}", federation.logs()) for federation in FEDERATIONS)
    return report


def provide(programs: Programs, request: pytest.FixtureRequest) -> Federation:
    """Returns a federation without nodes, which ends with the requesting fixture."""
    cleanup = ExitStack()
    request.addfinalizer(cleanup.close)
    federation = cleanup.enter_context(Federation(programs))
    FEDERATIONS.append(federation)
    cleanup.callback(FEDERATIONS.remove, federation)
    return federation


def start(programs: Programs, topology: Path, request: pytest.FixtureRequest, *, kmip: bool = False) -> Federation:
    """Starts a federation that ends with the requesting fixture, even if the start fails."""
    federation = provide(programs, request)
    if kmip:
        from kmip_site import KMIPSite

        KMIPSite.prepare(federation, topology)
    federation.up(topology)
    return federation


@pytest.fixture(scope="session")
def programs() -> Programs:
    # Without this, SIGTERM would end pytest before its fixtures have ended their processes.
    interrupt_on_signals()
    try:
        return Programs.from_environment()
    except RunError as error:
        problem = str(error)
    pytest.fail(problem, pytrace=False)


@pytest.fixture(scope="session")
def shared_federation(programs, request) -> Federation:
    """The nodes of topology/three.yaml, for all tests that leave nodes alone and keep to their own `tenant`."""
    return start(programs, ROOT / "topology/three.yaml", request)


@pytest.fixture
def tenant(shared_federation) -> str:
    """A new `placement/tenant` of the shared federation, with whose keys the operator may do everything."""
    name = f"tenant-{secrets.token_hex(4)}"
    shared_federation.allow(placement="eu", tenant=name, actions=["use", "manage", "destroy", "read"])
    return f"eu/{name}"


@pytest.fixture(scope="module")
def module_federation(programs, request) -> Federation:
    """The nodes of topology/three.yaml, for the tests of one file that leave more behind than a tenant's keys."""
    return start(programs, ROOT / "topology/three.yaml", request)


@pytest.fixture(scope="session")
def lender(programs) -> Iterator[Federation]:
    """A federation in which no node runs. It lends its identity to a `SealedNode`."""
    from local_federation.sealed_node import prepare_lender

    with Federation(programs) as federation:
        prepare_lender(federation)
        yield federation


@pytest.fixture
def start_federation(programs, request) -> Callable[[Path], Federation]:
    """Starts a federation from a topology file, for this test alone."""
    return lambda topology: start(programs, topology, request)


@pytest.fixture
def start_at_released_level(programs, request) -> Callable[[Path], Federation]:
    """As `start_federation`, but today's nodes run at the feature level of 0.3, so that any of them can go back."""
    from releases import released

    def start_and_upgrade(topology: Path) -> Federation:
        federation = start(released("0.3"), topology, request)
        nodes = list(federation.states())
        federation.kill(*nodes)
        federation.programs = programs
        federation.start(*nodes)
        return federation

    return start_and_upgrade


@pytest.fixture
def federation(start_federation) -> Federation:
    """The nodes of topology/three.yaml, for this test alone."""
    return start_federation(ROOT / "topology/three.yaml")


@pytest.fixture
def reader(start_federation) -> Iterator[Reader]:
    """A reader of a guide, who has followed the tour's "Start a federation", for this test alone."""
    from page_blocks import steps
    from page_reader import Reader

    topology = ROOT / "topology/local.yaml"
    with Reader(start_federation(topology), topology) as opened:
        # The first step is `make up`, whose work the fixture has done on free ports.
        _, *preparations = steps("getting-started/tour.md", "Start a federation")
        for step in preparations:
            opened.play_step(step)
        yield opened


@pytest.fixture
def new_federation(programs, request) -> Callable[[], Federation]:
    """Provides a federation in which no node runs yet, for this test alone."""
    return lambda: provide(programs, request)


@pytest.fixture
def new_scene(new_federation) -> Callable[..., Scene]:
    """Provides the disaster driver's nodes `a`, `b` and `c` for these placements. `begin` starts them."""
    from random import Random

    from disaster_driver.layout import Layout
    from disaster_driver.scene import Scene
    from disaster_driver.world import World

    return lambda *names, **options: Scene(World(new_federation(), Layout.of(3, names)), Random(0), **options)


@pytest.fixture
def scene(new_scene) -> Scene:
    """The placement `eu` with a key, a policy and a backup, for this test alone."""
    scene = new_scene("eu")
    scene.begin()
    return scene


@pytest.fixture
def ciphertext(federation) -> bytes:
    """Of a key that every node of `federation` has."""
    from disasters import NORTH, at, create_key, insist

    sealed = create_key(federation)
    insist(federation, "decrypt", *at(federation, NORTH), stdin=sealed)
    return sealed


@pytest.fixture
def four(start_federation, tmp_path) -> Federation:
    """Three holders with a key, and a spare node, for this test alone."""
    from disasters import start_with_spare

    return start_with_spare(start_federation, tmp_path)


@pytest.fixture
def six(start_federation, tmp_path) -> Federation:
    """Three holders with a key, and three learners that hold the placement `us`, for this test alone."""
    from disasters import NORTH, US, at, create_key, insist, start_with_learners

    federation = start_with_learners(start_federation, tmp_path, US)
    insist(federation, "decrypt", *at(federation, NORTH), stdin=create_key(federation))
    return federation


@pytest.fixture(scope="session")
def vault_site(programs, request, tmp_path_factory) -> VaultSite:
    """Three nodes with HTTP ports that hold `eu` and `bank`, for all tests of the Vault API that leave nodes alone."""
    from aws_site import three_nodes
    from vault_site import VaultSite

    topology = three_nodes(tmp_path_factory.mktemp("vault"), "  bank: {jurisdictions: [EU], replicas: 3}\n")
    return VaultSite(start(programs, topology, request))


@pytest.fixture
def vault(vault_site) -> Caller:
    """The administrator of a new tenant of `eu` in the shared site."""
    return vault_site.caller()


@pytest.fixture
def own_vault_site(start_federation, tmp_path) -> VaultSite:
    """Three nodes with HTTP ports, for this test alone."""
    from aws_site import three_nodes
    from vault_site import VaultSite

    return VaultSite(start_federation(three_nodes(tmp_path)))


@pytest.fixture(scope="session")
def kmip_site(programs, request, tmp_path_factory) -> KMIPSite:
    """Three holders of `eu` and one other node, each with a KMIP port, for all tests that leave nodes alone."""
    from kmip_site import KMIPSite, four_nodes

    return KMIPSite(start(programs, four_nodes(tmp_path_factory.mktemp("kmip")), request, kmip=True))


@pytest.fixture
def start_kmip_site(programs, request) -> Callable[[Path], KMIPSite]:
    """Starts a federation with KMIP ports for `eu` from a topology file, for this test alone."""
    from kmip_site import KMIPSite

    return lambda topology: KMIPSite(start(programs, topology, request, kmip=True))


@pytest.fixture
def own_kmip_site(start_kmip_site, tmp_path) -> KMIPSite:
    """The nodes of `kmip_site`, for this test alone."""
    from kmip_site import four_nodes

    return start_kmip_site(four_nodes(tmp_path))


def start_partners(programs: Programs, folder: Path, request: pytest.FixtureRequest) -> PartnerSite:
    from partner_site import PartnerSite, topologies

    shop, bank = (start(programs, topology, request) for topology in topologies(folder))
    site = PartnerSite(shop, bank)
    site.introduce()
    return site


@pytest.fixture(scope="session")
def partners(programs, request, tmp_path_factory) -> PartnerSite:
    """Two federations that know each other, for all tests that leave nodes and both partners alone."""
    return start_partners(programs, tmp_path_factory.mktemp("partners"), request)


@pytest.fixture(scope="module")
def module_partners(programs, request, tmp_path_factory) -> PartnerSite:
    """The federations of `partners`, for one file whose tests change a partner or count all copies."""
    return start_partners(programs, tmp_path_factory.mktemp("partners"), request)


@pytest.fixture
def own_partners(programs, request, tmp_path) -> PartnerSite:
    """The federations of `partners`, for this test alone."""
    return start_partners(programs, tmp_path, request)


@pytest.fixture(scope="module")
def new_administrator(programs) -> Iterator[Callable[..., Administrator]]:
    """Provides real Kubernetes clusters that are off and have the image of the programs, for the tests of one file."""
    from cluster_administrator import Administrator, obstacle_for

    from local_clusters import Site

    if reason := obstacle_for(programs):
        pytest.skip(f"SKIPPED: {reason}")

    def provide_clusters(*plans: ClusterPlan) -> Administrator:
        site = cleanup.enter_context(Site(plans, programs=programs.folder))
        FEDERATIONS.append(site)
        cleanup.callback(FEDERATIONS.remove, site)
        return cleanup.enter_context(Administrator(site, programs))

    with ExitStack() as cleanup:
        yield provide_clusters


@pytest.fixture(scope="module")
def installed(new_administrator) -> InstalledChart:
    from installed_chart import PLAN, InstalledChart

    return InstalledChart(new_administrator(PLAN))


@pytest.fixture
def chart(installed) -> InstalledChart:
    """The module's release of three nodes, once all of them serve."""
    installed.wait_until_ready()
    return installed


@pytest.fixture(scope="session")
def shared_browser() -> Iterator[Browser]:
    from local_console import Browser

    try:
        browser = Browser()
    except RunError as error:
        pytest.skip(f"SKIPPED: {error}")
    with browser:
        yield browser


@pytest.fixture(scope="session")
def console(shared_federation) -> Iterator[Console]:
    """The operator's console of the shared federation."""
    from local_console import Console

    with Console(shared_federation) as running:
        yield running


@pytest.fixture(scope="module")
def governed(programs, request, tmp_path_factory) -> Federation:
    """A federation with policies and approvers, for the tests of one file."""
    from console_people import govern, two_placements

    return govern(start(programs, two_placements(tmp_path_factory.mktemp("governance")), request))


@pytest.fixture(scope="module")
def anns(governed) -> Iterator[Console]:
    """The console of the governed federation that signs with Ann's key."""
    from local_console import Console

    with Console(governed, "--key", "ann.key") as running:
        yield running


@pytest.fixture
def start_console() -> Iterator[Callable[..., Console]]:
    """Starts a console of a federation with further arguments, for this test alone."""
    from local_console import Console

    with ExitStack() as cleanup:
        yield lambda federation, *arguments: cleanup.enter_context(Console(federation, *arguments))


@pytest.fixture
def browser(shared_browser, start_console) -> Iterator[Browser]:
    """Any message in its log fails the test. It leaves its page before the test's consoles stop."""
    yield shared_browser
    shared_browser.leave()
    shared_browser.set_window()
    assert shared_browser.take_log() == []


@pytest.fixture(scope="session")
def sanitized_library(tmp_path_factory) -> Path:
    """The PKCS #11 library, compiled under the sanitizers."""
    from pkcs11_site import build_sanitized

    return build_sanitized(tmp_path_factory.mktemp("pkcs11"))
