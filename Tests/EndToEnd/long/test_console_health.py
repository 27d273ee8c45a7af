"""The console's page about health, with backups, a key service, and nodes that are away."""

from disasters import back_up, name_custodians
from key_services.google import Google

from local_federation.sealed_node import write_seals


def test_backups_show_their_custodians_and_shares(federation, start_console, browser):
    name_custodians(federation)
    back_up(federation)

    browser.log_in(start_console(federation), "/health?view=backups")

    assert "2 of 2" in browser.find("[data-placement=eu]", "the newest backup was made").text
    browser.click("eu", "td a")
    browser.find("[aria-label=Destinations]", "srv")
    # Nodes cannot check shares, and no custodian has reported.
    assert browser.text("[aria-label=Shares]").count("Not known") == 2


def test_seals_show_the_version_of_a_key_service(federation, start_console, browser, tmp_path):
    node = federation.directory / "nodes/eu-north"
    with Google(tmp_path) as service:
        write_seals(node / "seals.yaml", {"kms": service.seal()})
        federation.kill("eu-north")
        federation.start("eu-north")
        federation.claviger("seal", "add", "kms", "--data", str(node / "data"))
        service.rotate()
        federation.claviger("seal", "rewrap", "--data", str(node / "data"))

        browser.log_in(start_console(federation), "/health?view=seals")

        row = browser.find("[aria-label='Seals of nodes'] tr", "eu-north")
        names, services, versions = (cell.text.split("\n") for cell in row.find_elements("css selector", "td")[1:4])
        assert versions[names.index("kms")] == "2"
        assert services[names.index("kms")] in browser.text("[aria-label='Seals of placements']")


def test_what_is_away_is_shown_as_unknown_with_the_next_step(federation, start_console, browser):
    federation.kill("eu-west", "eu-central")
    console = start_console(federation)

    browser.log_in(console, "/health")
    browser.find(".steps", "there is no majority")
    browser.find(".notice.unknown", "No answer from eu-west and eu-central")
    browser.find("[data-check=clock] summary", "2 not known")
    browser.click("Seals", ".tabs a")
    browser.find("[aria-label='Seals of placements']", "Not known of")
    browser.click("Turnover", ".tabs a")
    assert "change" not in browser.find("[data-placement=eu]", "Not known").text

    federation.kill("eu-north")
    browser.click("Findings", ".tabs a")
    browser.find(".notice.bad", "The doctor could not examine the federation")
    assert browser.all("[data-check=quorum]") == []
    answer = console.call("health/turnover", placements=["eu"])["result"][0]
    assert "value" not in answer
    assert answer["error"]["message"]
