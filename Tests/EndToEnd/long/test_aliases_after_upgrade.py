"""Aliases wait for the end of an upgrade from 0.2, whose stores and backups still open afterwards."""

from restore_site import RestoreSite

from local_federation import ROOT, Federation, Programs
from local_federation.federation import OPERATOR


def test_no_alias_reaches_a_node_of_the_former_release(programs: Programs) -> None:
    with Federation(Programs(ROOT / ".build/released/b57767f/bin")) as federation:
        federation.up()
        site = RestoreSite(federation)
        site.create("orders")
        site.back_up()
        federation.programs = programs
        for node in ["eu-west", "eu-central"]:
            federation.kill(node)
            federation.start(node)
        upgraded = f"--only --endpoint {federation.endpoints()['eu-west']}"
        policy = federation.folder / "aliases.yaml"
        statement = f"{{id: a, effect: allow, principals: ['{OPERATOR}'], actions: [manageCredentials]}}"
        policy.write_text(f"statements: [{statement}]")
        on_secrets = federation.folder / "secrets.yaml"
        on_secrets.write_text(policy.read_text().replace("[manageCredentials]", "[secrets], secrets: {tenant: acme}"))
        long_context = f"encrypt eu/acme/orders --context note={'x' * 2000} {upgraded}"

        assert "finish the upgrade first" in site.refusal(f"alias set eu/acme/current eu/acme/orders {upgraded}")
        former = f"--only --endpoint {federation.endpoints()['eu-north']}"
        assert "finish the upgrade first" in site.refusal(f"alias set eu/acme/current eu/acme/orders {former}")
        for file in [policy, on_secrets]:
            for node in [upgraded, former]:
                assert "finish the upgrade first" in site.refusal(f"policy put eu aliases {file} {node}")
        assert "finish the upgrade first" in site.refusal(f"secret get eu/acme/secret/db {upgraded}")
        for line in [
            "publication create eu/acme/orders --partner bank --action decrypt --lease 1h",
            "subscription create eu/acme/copy --partner bank --from dr/acme/orders",
        ]:
            assert "finish the upgrade first" in site.refusal(f"{line} {upgraded}")

        federation.claviger("ca", "init", "--dir", "bank", "--trust-domain", "bank.example")
        for line in [
            "partner add eu bank bank/ca.pem",
            "credential create eu/acme shop",
            "credential create eu/acme shop --vault",
            "key set-description eu/acme/orders x",
            "key change-tags eu/acme/orders a=1",
        ]:
            for node in [upgraded, former]:
                assert "finish the upgrade first" in site.refusal(f"{line} {node}")
        assert "until the upgrade is finished" in site.refusal(long_context, stdin=b"x")

        # The node of 0.2 has not halted: with one other node it is a majority.
        federation.kill("eu-central")
        site.insist("key create eu/acme/invoices")
        federation.start("eu-central")
        federation.kill("eu-north")
        federation.start("eu-north")
        site.insist("cluster upgrade")
        site.claviger(f"alias set eu/acme/current eu/acme/orders {upgraded}")
        site.claviger(long_context, stdin=b"x")
        site.claviger(f"policy put eu aliases {policy}")
        site.expect_opens("orders", "eu/acme/current")

        site.lose_everything()
        site.insist(f"{site.release()} --yes")
        site.expect_opens("orders")
        assert site.json("alias list eu") == []
