"""`claviger kubernetes inspect` after the restore of a backup that lacks a version."""

import json

from etcd_files import NAMESPACE, kms_v2, snapshot
from restore_site import RestoreSite

from kubernetes_demo.evidence import PluginLog
from local_federation import Federation, wait_for

KEY = "eu/acme/kubernetes"


def test_objects_under_a_lost_version_are_reported_even_if_its_number_is_used_again(federation: Federation) -> None:
    site = RestoreSite(federation)
    site.create("kubernetes")
    plugin = federation.start_plugin(KEY)

    def stored(version: int) -> tuple[str, bytes]:
        key_id = wait_for("the plugin uses the version", lambda: PluginLog(plugin).key_id(version=version))
        seed = site.insist(f"encrypt {KEY}", stdin=bytes(32)).stdout
        return f"/registry/secrets/a/{version}", kms_v2(seed, key_id=key_id)

    def warnings() -> list[str]:
        result = site.claviger("kubernetes inspect --snapshot etcd.db --output json")
        report = json.loads(result.stdout)
        assert report["notes"] == []
        assert all(f"WARNING: {warning}" in result.stderr for warning in report["warnings"])
        return list(report["warnings"])

    first = stored(1)
    site.back_up()
    site.claviger(f"key rotate {KEY}")
    (site.folder / "etcd.db").write_bytes(snapshot([NAMESPACE, first, stored(2)]))
    wait_for("the key has both versions", lambda: warnings() == [])

    site.lose_everything()
    site.insist(f"{site.release()} --yes")
    site.expect_opens("kubernetes")
    (missing,) = warnings()
    assert f"version 2 of {KEY} need a version that the key does not have" in missing

    site.insist(f"key rotate {KEY}")
    (reused,) = wait_for("the number is used again", lambda: [text for text in warnings() if text != missing] or None)
    assert f"version 2 of {KEY} have another key_id" in reused
