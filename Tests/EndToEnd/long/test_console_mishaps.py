"""What the console says about nodes of 0.2, and about a federation that is being set up again."""

import shutil

from local_console import Browser, Console
from local_federation import ROOT, Federation, Programs, wait_for


def test_a_page_that_a_node_of_the_former_release_lacks_asks_for_the_upgrade(programs: Programs) -> None:
    with Federation(Programs(ROOT / ".build/released/b57767f/bin")) as federation:
        federation.up()
        federation.programs = programs
        with Console(federation) as console:
            error = console.call("secrets/history", secret="eu/acme/secret/db")["error"]

    assert error["code"] == "unsupported"
    assert "finish the upgrade first" in error["message"]


def test_following_that_has_stopped_does_not_claim_to_keep_asking(federation: Federation, browser: Browser) -> None:
    with Console(federation) as console:
        browser.log_in(console, "/audit?placement=eu&view=follow")
        browser.find(".following", "Following")
        federation.kill("eu-north")
        browser.find("main", "The console keeps asking.")

        console.stop()

        browser.find("main", "The console has stopped asking.")
        browser.leave()
        browser.take_log()


def test_an_empty_federation_offers_no_list_of_placements(federation: Federation) -> None:
    nodes = list(federation.states())
    federation.kill(*nodes)
    for node in nodes:
        shutil.rmtree(federation.directory / "nodes" / node / "data")
    federation.claviger("local", "up", "--no-apply")
    wait_for(
        "the empty federation is named as the cause",
        lambda: "the federation has none yet" in federation.claviger("audit", "search", "eu", check=False).stderr,
    )
