"""A Kubernetes plugin that keeps running while its placement is lost and restored."""

from restore_site import RestoreSite

from local_federation import Federation, wait_for

KEY = "eu/acme/kubernetes"


def test_a_plugin_leaves_the_version_that_a_restore_has_lost(federation: Federation) -> None:
    site = RestoreSite(federation)
    site.create("kubernetes")
    plugin = federation.start_plugin(KEY)

    def logged(text: str) -> list[str]:
        """Returns the plugin's log lines that contain the text, without their times."""
        lines = plugin.server.log.read_text(encoding="utf-8").split("\n")[:-1]
        return [line.split(maxsplit=1)[1] for line in lines if text in line]

    site.back_up()
    site.claviger(f"key rotate {KEY}")
    wait_for("the plugin uses version 2", lambda: len(logged("key in use")) == 2)
    site.lose_everything()
    wait_for("the plugin names the missing restore", lambda: logged("awaits its restore"))
    assert not logged("is lost")

    site.claviger(f"{site.release()} --yes")

    wait_for("the plugin leaves version 2", lambda: len(logged("key in use")) == 3)
    original, _, restored = logged("key in use")
    assert restored == original
    (loss,) = logged("is lost")
    assert loss.startswith("error ")
    assert "lost.key.version=2" in loss
    wait_for("the restored key works", lambda: logged("the key ")[-1].endswith("the key works"))
