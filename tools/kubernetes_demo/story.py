"""The steps of the demo, and what each of them must show."""

from contextlib import ExitStack

from kubernetes_demo import stored
from kubernetes_demo.api_server import APIServer
from kubernetes_demo.client import NAMESPACE, Client
from kubernetes_demo.etcd import Etcd
from kubernetes_demo.evidence import PluginLog, audited_decrypts
from kubernetes_demo.installed import find_program
from kubernetes_demo.narrator import Narrator
from kubernetes_demo.traffic import traffic
from local_federation import Federation, RunError, wait_for

PLACEMENT = "eu"
TENANT = "acme"
KEY = f"{PLACEMENT}/{TENANT}/kubernetes"
# In topology/three.yaml each region has one node of the same name, and this one is preferred as the leader.
VICTIM = "eu-west"
SURVIVORS = ["eu-central", "eu-north"]
FIRST_SECRETS = 20
REQUESTS_AROUND_KILL = 30


class Story:
    """Starts all programs when it is made, and leaves it to `cleanup` to end them."""

    def __init__(self, *, federation: Federation, narrator: Narrator, cleanup: ExitStack) -> None:
        self._federation = federation
        self._narrator = narrator
        narrator.chapter("Starting three regions, the KMS plugin, etcd and kube-apiserver, all on 127.0.0.1")
        for program in ("clavigerd", find_program("kube-apiserver"), find_program("etcd")):
            narrator.say(federation.run(program, "--version").text.splitlines()[0])
        federation.up()
        federation.allow(placement=PLACEMENT, tenant=TENANT, actions=["manage", "read"])
        federation.claviger("key", "create", KEY)
        # The plugin prefers the region that will die. Otherwise it would have nothing to fail over from.
        self._plugin = federation.start_plugin(KEY, regions=[VICTIM, *SURVIVORS])
        self._plugin_log = PluginLog(self._plugin)
        self._etcd = Etcd(federation)
        cleanup.callback(self._etcd.kill)
        self._etcd.start()
        self._api_server = APIServer(federation, etcd_url=self._etcd.url, plugin_socket=self._plugin.socket)
        cleanup.callback(self._api_server.kill)
        self._api_server.start()
        self._client = Client(self._api_server)
        narrator.say(f"The API server encrypts Secrets with a seed, which the plugin wraps with the key {KEY}.")

    def play(self) -> None:
        try:
            self._store_secrets()
            self._kill_leader()
            self._restart_api_server()
            self._rotate_key()
            self._restart_both()
        except RunError:
            # A failed request is often the reason why a step could not end.
            self._count_requests()
            raise
        self._count_requests()

    def _store_secrets(self) -> None:
        self._narrator.chapter(f"Storing {FIRST_SECRETS} Secrets, and looking at them in etcd")
        self._client.request("/api/v1/namespaces", body={"metadata": {"name": NAMESPACE}})
        for _ in range(FIRST_SECRETS):
            self._client.create_secret()
        for name, password in list(self._client.passwords.items())[:1]:
            self._narrator.say(f"sent:    {password.decode()}")
            self._narrator.say(f"in etcd: {_printable(self._stored_secrets().get(name, b''))}...")
        self._claim_encrypted()
        canary = "this text is not secret"
        config_map = {"metadata": {"name": "control"}, "data": {"text": canary}}
        self._client.request(f"/api/v1/namespaces/{NAMESPACE}/configmaps", body=config_map)
        control = self._etcd.values(f"/registry/configmaps/{NAMESPACE}").get("control", b"")
        self._narrator.claim(
            "For comparison, the text of a ConfigMap is readable in etcd.", holds=canary.encode() in control
        )

    def _kill_leader(self) -> None:
        self._narrator.chapter("Killing the leading region while Secrets are written and read")
        federation = self._federation
        served = audited_decrypts(federation, nodes=[VICTIM], key=KEY)
        self._narrator.claim(f"The plugin has been using {VICTIM}, says its audit log.", holds=bool(served))
        if federation.leader(PLACEMENT) != VICTIM:
            # This only saves time: after 30 s leadership moves to the preferred region by itself.
            federation.claviger("leadership", "transfer", PLACEMENT, "--to", VICTIM, check=False)
        with traffic(self._client):
            self._wait_for_requests()
            wait_for(f"{VICTIM} leads", lambda: federation.leader(PLACEMENT) == VICTIM)
            federation.kill(VICTIM)
            self._narrator.claim(f"{VICTIM} was the leader, and SIGKILL has ended it.", holds=self._is_victim_dead())
            successor = wait_for("a surviving region leads", self._surviving_leader)
            self._narrator.say(f"{successor} leads now.")
            self._wait_for_requests()
        self._narrator.claim(
            f"None of {self._client.request_count} requests has failed so far.", holds=not self._client.failures
        )

    def _restart_api_server(self) -> None:
        self._narrator.chapter("Restarting the API server")
        self._narrator.say("It had the seed in memory. Now it must have the seed unwrapped, without the dead region.")
        self._restart_and_read(versions=[1], restarts_plugin=False)

    def _rotate_key(self) -> None:
        self._narrator.chapter(f"Rotating the key while {VICTIM} is still dead")
        self._narrator.say("The new version is used when the dead region can no longer serve, 60 s after its death.")
        self._narrator.say("The API server notices that within another 20 s. Requests go on meanwhile.")
        earlier = list(self._client.passwords)
        old_id = self._key_id(version=1)
        with traffic(self._client):
            self._federation.claviger("key", "rotate", KEY)
            new_id = self._key_id(version=2)
            wait_for("the API server uses the new key_id", lambda: new_id in self._stored_key_ids().values())
        later = [self._client.create_secret() for _ in range(FIRST_SECRETS)]
        key_ids = self._stored_key_ids()
        self._narrator.claim(
            f"{len(later)} new Secrets carry the new key_id, {new_id}.",
            holds=new_id != old_id and all(name is not None and key_ids.get(name) == new_id for name in later),
        )
        self._narrator.claim(
            f"{len(earlier)} older Secrets keep the old key_id, {old_id}.",
            holds={key_ids.get(name) for name in earlier} == {old_id},
        )

    def _restart_both(self) -> None:
        self._narrator.chapter("Restarting the API server and the plugin, so that no memory holds a seed")
        self._restart_and_read(versions=[1, 2], restarts_plugin=True)
        self._claim_encrypted()

    def _count_requests(self) -> None:
        self._narrator.chapter("Counting")
        failures = self._client.failures
        self._narrator.claim(
            f"{len(failures)} of {self._client.request_count} requests to the API server failed. None was retried.",
            holds=not failures,
        )
        for failure in failures[:5]:
            self._narrator.say(failure)
        self._narrator.say("While the API server started, it got only readiness probes, which are not counted.")
        # The API server retries by itself, which would hide a refusal from the client.
        refusals = self._plugin_log.refusal_count()
        self._narrator.claim(
            f"The plugin refused {refusals} of the API server's {self._plugin_log.call_count()} Encrypts and Decrypts.",
            holds=refusals == 0,
        )

    def _restart_and_read(self, *, versions: list[int], restarts_plugin: bool) -> None:
        """Shows that a new API server reads every Secret, with seeds that surviving regions have unwrapped."""
        self._api_server.kill()
        if restarts_plugin:
            self._plugin.kill()
            self._plugin.start()
        earlier_uids = self._plugin_log.decrypt_uids()
        self._api_server.start()
        names = list(self._client.passwords)
        intact = sum(self._client.reads_back(name) for name in names)
        self._narrator.claim(f"{intact} of {len(names)} Secrets read back unchanged.", holds=0 < intact == len(names))
        # The plugin also decrypts samples of its own. The uid tells the calls of the new API server from those.
        uids = self._plugin_log.decrypt_uids() - earlier_uids
        audited = audited_decrypts(self._federation, nodes=SURVIVORS, key=KEY)
        for version in versions:
            nodes = {record.node for record in audited if record.uid in uids and record.version == version}
            serving = " and ".join(sorted(nodes)) or "No surviving region"
            self._narrator.claim(
                f"{serving} unwrapped a seed for the new API server with key version {version}, says the audit log.",
                holds=bool(nodes),
            )
        self._narrator.claim(f"{VICTIM} is still dead.", holds=self._is_victim_dead())

    def _claim_encrypted(self) -> None:
        values = self._stored_secrets()
        passwords = self._client.passwords
        count = sum(stored.is_encrypted(values.get(name, b""), plaintext=passwords[name]) for name in passwords)
        self._narrator.claim(
            f"{count} of {len(passwords)} values in etcd begin with {stored.PREFIX.decode()} and hide the password.",
            holds=0 < count == len(passwords),
        )

    def _wait_for_requests(self) -> None:
        goal = self._client.request_count + REQUESTS_AROUND_KILL
        wait_for("more requests are sent", lambda: self._client.request_count >= goal)

    def _surviving_leader(self) -> str | None:
        leader = self._federation.leader(PLACEMENT)
        return leader if leader in SURVIVORS else None

    def _is_victim_dead(self) -> bool:
        return self._federation.states()[VICTIM] == "dead"

    def _key_id(self, *, version: int) -> str:
        return wait_for(f"the plugin uses key version {version}", lambda: self._plugin_log.key_id(version=version))

    def _stored_secrets(self) -> dict[str, bytes]:
        return self._etcd.values(f"/registry/secrets/{NAMESPACE}")

    def _stored_key_ids(self) -> dict[str, str | None]:
        return {name: stored.key_id(value) for name, value in self._stored_secrets().items()}


def _printable(value: bytes) -> str:
    return "".join(chr(byte) if 32 <= byte < 127 else "." for byte in value[:70])
