"""The judgement of health in states that take a while to reach."""

from health_probes import FAILURE, await_finding, metric, probe

from local_federation import ROOT, wait_for


def test_the_last_of_three_nodes_stays_ready_and_tells_that_it_refuses(start_federation):
    federation = start_federation(ROOT / "topology/stale.yaml")
    federation.kill("eu-central", "eu-north")

    wait_for("the node refuses", lambda: "maximum staleness" in probe(federation, "eu-west", "/healthz/eu")[1])

    assert probe(federation, "eu-west", "/healthz/eu")[0] == 503
    assert metric(federation, "eu-west", "serving", "eu") > 0
    wait_for("the node is ready", lambda: probe(federation, "eu-west", "/readyz")[0] == 200)

    def refusal() -> str | None:
        text = federation.claviger("encrypt", "eu/acme/orders", "--timeout", "2", stdin=b"x", check=False).stderr
        return text if "maximum staleness" in text else None

    text = wait_for("the command reports the refusal", refusal)
    assert text.index("maximum staleness") < text.index("nothing listens there")
    advice = await_finding(federation, "failure", "quorum", "eu")["advice"]
    assert advice.startswith("bring back eu-central, eu-north") and advice.endswith("run 'claviger recover'")
    assert "maximum staleness" in await_finding(federation, "failure", "serving", "eu")["text"]
    assert "--abandon" not in await_finding(federation, "failure", "node", "eu-north")["advice"]


def test_a_node_counts_towards_no_quorum_until_a_majority_has_confirmed_it(federation):
    def reasons() -> str:
        status, text = probe(federation, "eu-west", "/quorumz")
        return text if status == 503 else ""

    federation.kill("eu-central", "eu-north")

    wait_for("the node does not count", lambda: "placement eu was last confirmed" in reasons())
    assert probe(federation, "eu-west", "/readyz")[0] == 200

    federation.kill("eu-west")
    federation.claviger("local", "start", "eu-west", "--timeout", "1", check=False)
    wait_for("the node has not caught up", lambda: "placement eu has not been confirmed" in reasons())

    federation.start("eu-central")
    wait_for("two of three count", lambda: probe(federation, "eu-west", "/quorumz") == (200, "ok\n"))


def test_a_fenced_node_fails_and_keeps_its_disk_while_its_placement_has_no_majority(federation):
    federation.kill("eu-central", "eu-north")
    recover = ["placement", "recover", "--directory", "--yes"]
    wait_for("the directory is recovered", lambda: federation.claviger(*recover, check=False).code == 0)

    federation.claviger("local", "start", "eu-north", "--timeout", "1", check=False)

    wait_for("the metric fails", lambda: metric(federation, "eu-north", "membership") == FAILURE)
    assert probe(federation, "eu-north", "/healthz/eu") == (503, "the node is fenced\n")
    assert "the node is fenced\n" in probe(federation, "eu-north", "/quorumz")[1]
    reasons = probe(federation, "eu-north", "/readyz")[1]
    assert "--keep-stores" in reasons
    assert "remove" not in reasons.split()
    advice = await_finding(federation, "failure", "membership", "eu-north")["advice"]
    assert advice == "keep the disk of eu-north, and run 'claviger recover'"

    result = federation.claviger("recover", "--yes", check=False)

    assert result.code == 3 and "start eu-central" in result.text, result.stderr
    wait_for("the node serves", lambda: probe(federation, "eu-north", "/healthz/eu")[0] == 200)


def test_a_node_whose_only_seal_fails_does_not_pass_the_doctor(federation):
    home = federation.directory / "nodes/eu-west"
    words = federation.folder / "words"
    words.write_text("the first words\n", encoding="utf-8")
    words.chmod(0o600)
    (home / "seals.yaml").write_text(f"seals: {{words: {{passphraseFile: {words}}}}}\n", encoding="utf-8")
    federation.kill("eu-west")
    federation.start("eu-west")
    federation.claviger("seal", "add", "words", "--data", str(home / "data"))
    federation.claviger("seal", "remove", "passphrase", "--data", str(home / "data"))

    words.write_text("other words\n", encoding="utf-8")

    assert "do not restart" in await_finding(federation, "failure", "seal", "eu-west")["advice"]
    assert metric(federation, "eu-west", "seal") == FAILURE
