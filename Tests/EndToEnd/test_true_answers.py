"""Commands that used to exit with 0, or to print an answer, without having looked."""

from local_federation import Federation


def rotation(federation: Federation, key: str) -> str:
    lines = federation.claviger("key", "show", key).text.splitlines()
    return next(line.removeprefix("rotation").strip() for line in lines if line.startswith("rotation"))


def test_a_missing_dash_does_not_make_a_signature_valid(shared_federation, tenant):
    line = ["verify", f"{tenant}/releases", "--signature", "/dev/null", "-hash", "sha256"]

    result = shared_federation.claviger(*line, check=False)

    assert (result.code, result.text) == (2, "")
    assert "write '--hash'" in result.stderr


def test_a_key_shows_the_rotation_that_is_in_force(shared_federation, tenant):
    key = f"{tenant}/orders"
    shared_federation.claviger("key", "create", key)
    assert rotation(shared_federation, key) == "never"

    shared_federation.claviger("key", "auto-rotate", tenant, "--age", "90d")
    shown = shared_federation.json("key", "show", key)

    assert rotation(shared_federation, key) == "after 90 days, by the tenant's default"
    assert (shown["rotation"], shown["inheritedRotation"]["ageSeconds"]) == (None, 90 * 86400)


def test_a_plan_names_a_policy_that_is_not_in_force(shared_federation, tenant, tmp_path):
    forbid = f"{{id: eve, effect: forbid, principals: [spiffe://claviger.local/{tenant}/eve], actions: [use]}}"
    text = (shared_federation.folder / "topology.yaml").read_text(encoding="utf-8")
    file = tmp_path / "changed.yaml"
    file.write_text(text.replace("maxStaleness: 60s", f'policy: "statements: [{forbid}]"'), encoding="utf-8")

    plan = shared_federation.claviger("topology", "plan", str(file))

    assert "matches" not in plan.text
    assert "NOT IN FORCE: placements.eu.policy: no stored policy has its statement eve" in plan.text
