"""How the Kubernetes plugin starts."""


def test_a_plugin_replaces_the_socket_that_its_crash_left_behind(shared_federation, tenant):
    key = f"{tenant}/kubernetes"
    shared_federation.claviger("key", "create", key)
    plugin = shared_federation.start_plugin(key)
    plugin.kill()
    assert plugin.socket.is_socket()
    assert not plugin.is_listening()

    plugin.start()

    assert plugin.is_listening()
