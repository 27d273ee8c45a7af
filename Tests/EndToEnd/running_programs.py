"""Every program and command that keeps running, each with its files in a volume as Kubernetes mounts it."""

import http.client
import json
import os
import re
import secrets
import signal
import subprocess
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path
from typing import Self

import pytest

from local_federation import Federation, wait_for
from local_federation.waiting import PATIENCE_SECONDS

IDENTITY_FILES = ("ca.pem", "cert.pem", "key.pem")
_IN_OWN_NAMESPACE = ["unshare", *(["--map-root-user"] if os.geteuid() else []), "--pid", "--fork", "--kill-child"]


class Process:
    """A program as an ordinary process, or as process 1. Leaving its `with` block kills it."""

    def __init__(self, federation: Federation, command: Sequence[str], *, is_first: bool = False) -> None:
        if is_first and (probe := federation.run(*_IN_OWN_NAMESPACE, "true", check=False)).code:
            pytest.skip(f"SKIPPED: there is no pid namespace ({probe.stderr.strip()}); run the test as root")
        self.is_first = is_first
        stem = federation.folder / f"process-{secrets.token_hex(4)}"
        self._output = stem.with_suffix(".out")
        self._log = stem.with_suffix(".log")
        # A runner in the background of a shell ignores SIGINT, and its children would inherit that.
        prefix = [*(_IN_OWN_NAMESPACE if is_first else []), "env", "--default-signal"]
        with self._output.open("wb") as output, self._log.open("wb") as log:
            self._process = subprocess.Popen(
                [*prefix, *command],
                cwd=federation.folder,
                env=federation.programs.environment(),
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=log,
                start_new_session=True,
            )

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._process.kill()
        self._process.wait()

    def output(self) -> str:
        return self._output.read_text(encoding="utf-8")

    def log(self) -> str:
        return self._log.read_text(encoding="utf-8")

    def wait_until(self, description: str, probe: Callable[[], object]) -> None:
        """Fails at once if the program ends."""

        def checked() -> object:
            assert self._process.poll() is None, self.log()
            return probe()

        wait_for(description, checked)

    def send(self, number: signal.Signals) -> None:
        pid = self._process.pid
        os.kill(int(subprocess.check_output(["pgrep", "-P", str(pid)])) if self.is_first else pid, number)

    def expect_end(self, number: signal.Signals, *, in_order: bool) -> None:
        """Sends the signal. A program that ends in order exits with 0, and any other by the signal."""
        self.send(number)
        by_signal = 128 + number if self.is_first else -number
        assert self._process.wait(PATIENCE_SECONDS) == (0 if in_order else by_signal), self.log()


class Volume:
    """A folder whose files are links through `..data`, as the kubelet mounts a Secret."""

    def __init__(self, folder: Path, files: Mapping[str, bytes]) -> None:
        self.folder = folder
        folder.mkdir()
        self.swap(files)
        for name in files:
            (folder / name).symlink_to(f"..data/{name}")

    def files(self) -> dict[str, bytes]:
        return {file.name: file.read_bytes() for file in (self.folder / "..data").iterdir()}

    def swap(self, files: Mapping[str, bytes]) -> None:
        """Replaces all files at once."""
        generation = self.folder / f"..{secrets.token_hex(4)}"
        generation.mkdir(mode=0o700)
        for name, content in files.items():
            (generation / name).write_bytes(content)
            (generation / name).chmod(0o600)
        (self.folder / "..next").symlink_to(generation.name)
        (self.folder / "..next").rename(self.folder / "..data")

    def overwrite(self, files: Mapping[str, bytes]) -> None:
        """Writes into one file after the other, as `cp` does."""
        for name, content in files.items():
            (self.folder / name).write_bytes(content)


def issue(federation: Federation, uri: str, authority: str = ".local/ca") -> dict[str, bytes]:
    """Returns the files of a new identity."""
    folder = federation.folder / f"issued-{secrets.token_hex(4)}"
    federation.claviger("ca", "issue", "--ca", authority, "--uri", uri, "--out", str(folder))
    return {name: (folder / name).read_bytes() for name in IDENTITY_FILES}


def replace_authority(federation: Federation, after_step: Callable[[int, str], None]) -> None:
    """Takes the nodes and the operator through the three steps of the guide, and then restarts all nodes.

    `after_step` gets the number of the step, and the authority that issues then.
    """
    nodes = sorted(federation.directory.glob("nodes/*"))
    identities = [*(node / "identity" for node in nodes), federation.directory / "identities/admin"]

    def run(line: str) -> None:
        federation.claviger("ca", *line.split())

    def change_identities(line: str) -> None:
        logs = [node / "log" for node in nodes]
        before = [log.read_text().count("new identity in force") for log in logs]
        for identity in identities:
            run(f"{line} --identity {identity}")
        wait_for(
            "all nodes use their new files",
            lambda: all(
                log.read_text().count("new identity in force") > count for log, count in zip(logs, before, strict=True)
            ),
        )

    run(f"init --dir new-ca --trust-domain {federation.trust_domain}")
    (federation.folder / "old-ca.pem").write_bytes((federation.directory / "ca/ca.pem").read_bytes())
    run("trust --ca new-ca --add old-ca.pem")
    run("trust --ca .local/ca --add new-ca/ca.pem")
    change_identities("trust --add new-ca/ca.pem")
    after_step(1, ".local/ca")
    change_identities("renew --ca new-ca")
    after_step(2, "new-ca")
    run("trust --ca new-ca --remove old-ca.pem")
    change_identities("trust --remove old-ca.pem")
    after_step(3, "new-ca")

    (federation.directory / "ca").rename(federation.folder / "old-ca")
    (federation.folder / "new-ca").rename(federation.directory / "ca")
    federation.kill(*(node.name for node in nodes))
    federation.start(*(node.name for node in nodes))


@dataclass(frozen=True)
class Launch:
    """How a program is started, and how it shows that it works."""

    command: Sequence[str]
    # Returns once the program has done something that needs the nodes, after this was called.
    await_service: Callable[[Process], None]


def polling(probe: Callable[[], object]) -> Callable[[Process], None]:
    return lambda process: process.wait_until("the program serves", probe)


def saying(words: str) -> Callable[[Process], None]:
    return lambda process: process.wait_until(f"the program says {words}", lambda: words in process.log())


def await_next_run(process: Process) -> None:
    """A schedule prints to standard output only after a run that has succeeded."""
    printed = process.output()
    process.wait_until("the next run has succeeded", lambda: process.output() != printed)


def console_probe() -> Callable[[Process], None]:
    tokens: list[str] = []

    def await_service(process: Process) -> None:
        process.wait_until("the console prints its link", lambda: process.output().endswith("\n"))
        [(address, code)] = re.findall(r"http://([\d.:]+)/\S*#code=(\S+)", process.output())

        def call(route: str, **fields: str) -> dict[str, dict[str, str]]:
            headers = {"Authorization": f"Bearer {tokens[0]}"} if tokens else {}
            with closing(http.client.HTTPConnection(address, timeout=PATIENCE_SECONDS)) as connection:
                connection.request("POST", f"/api/{route}", json.dumps(fields).encode(), headers)
                return dict(json.load(connection.getresponse()))

        if not tokens:
            tokens.append(call("login", code=code)["result"]["token"])
        process.wait_until("the console reaches a node", lambda: "result" in call("placements"))

    return await_service


class Stage:
    """A federation with HTTP ports that has what the programs need. Each method returns the launch of one of them.

    All of them act as the operator, with the identity in `volume`.
    """

    TENANT = "eu/acme"
    KEY = "eu/acme/orders"

    def __init__(self, federation: Federation, library: Path, cleanup: ExitStack) -> None:
        from backup_site import Site, name_custodians
        from vault_logins import Signer, issuer_server, jwt_method
        from vault_site import VaultSite

        self.federation = federation
        self._library = library
        self._site = VaultSite(federation)
        self._endpoints = list(federation.endpoints().values())
        name_custodians(federation)
        self._backups = Site(federation)
        self._backups.create()
        issuer = cleanup.enter_context(issuer_server())
        issuer.pages = {"/keys": {"keys": [Signer().jwk]}}
        self._site.caller(self.TENANT).put_login("jwt", jwt_method(jwksURL=f"{issuer.url}/keys"))

    def volume(self, names: Sequence[str] = IDENTITY_FILES) -> Volume:
        files = issue(self.federation, self.federation.operator)
        return Volume(self._place("volume"), {name: files[name] for name in names})

    def _place(self, kind: str) -> Path:
        return self.federation.folder / f"{kind}-{secrets.token_hex(4)}"

    def _claviger(self, line: str, volume: Volume) -> list[str]:
        endpoints = [f"--endpoint={endpoint}" for endpoint in self._endpoints]
        return ["claviger", *line.split(), f"--identity={volume.folder}", *endpoints]

    def _configured(self, program: str, volume: Volume, **fields: object) -> list[str]:
        file = self._place(program)
        file.write_text(json.dumps({"identity": str(volume.folder), "endpoints": self._endpoints, **fields}))
        return [program, "--config", str(file)]

    def _await_record(self, process: Process) -> None:
        name = secrets.token_hex(8)
        self.federation.claviger("key", "create", f"{self.TENANT}/{name}")
        process.wait_until("the new record is printed", lambda: name in process.output())

    def plugin(self, volume: Volume) -> Launch:
        from plugin_probes import get, metric

        port = self.federation.ports.reserve()
        fields = {"socket": str(self._place("kms")), "key": self.KEY, "metricsAddress": f"127.0.0.1:{port}"}
        return Launch(
            self._configured("claviger-kms-plugin", volume, statusRefresh="100ms", **fields),
            polling(lambda: get(port, "/readyz")[0] == 200 and metric(port, "reachable_holders") == 3),
        )

    def database(self, volume: Volume) -> Launch:
        """Its database is away. The tests of databases have one that answers."""
        password = self._place("password")
        password.write_text("unused\n")
        server = {"engine": "mariadb", "host": "127.0.0.1", "port": self.federation.ports.reserve(), "user": "claviger"}
        roles = [{"name": "reader", "memberOf": ["reader"], "ttl": "1h", "maxTTL": "2h"}]
        fields = {"tenant": self.TENANT, "name": "shop", "server": server | {"passwordFile": str(password)}}
        return Launch(
            self._configured("claviger-database", volume, roles=roles, **fields), saying("the database cannot be used")
        )

    def proxy(self, volume: Volume) -> Launch:
        from plugin_probes import get

        port = self.federation.ports.reserve()
        line = self._site.proxy_line(port).replace(self._site.authority, f"{volume.folder}/ca.pem")
        return Launch(["claviger", *line.split()], polling(lambda: get(port, "/healthz/eu")[0] == 200))

    def cache(self, volume: Volume) -> Launch:
        from cache_site import Sidecar

        # The key has no cache policy, so each call reaches a node.
        sidecar = Sidecar(self.federation, self.TENANT)
        return Launch(
            self._claviger(f"cache serve --socket {sidecar.socket}", volume),
            polling(lambda: sidecar.call("Seal", {"key": self.KEY, "plaintext": b"order"}).outcome == "ok"),
        )

    def pkcs11(self, volume: Volume) -> Launch:
        from pkcs11_host import Room
        from pkcs11_site import PIN, Host

        socket, pin = self._place("pkcs11"), self._place("pin")
        pin.write_text(PIN)

        def await_service(process: Process) -> None:
            process.wait_until("the daemon listens", lambda: "listens on" in process.output())
            with Host(self._library, socket) as host:
                host.start()
                process.wait_until(
                    "a node draws bytes", lambda: host.result("C_GenerateRandom", host.session, Room(8), 8)[0] == "OK"
                )

        line = f"pkcs11 serve {self.TENANT} --socket {socket} --pin-file {pin}"
        return Launch(self._claviger(line, volume), await_service)

    def signer(self, _: Volume) -> Launch:
        line = f"claviger ca serve --ca .local/ca --listen 127.0.0.1:{self.federation.ports.reserve()}"
        return Launch(line.split(), saying("signer started"))

    def enrollment(self, volume: Volume) -> Launch:
        """Its signer is away."""
        token = self._place("token")
        token.write_text("unused")
        line = f"claviger ca enroll --follow --identity {self._place('enrolled')} --ca {volume.folder}/ca.pem"
        line += f" --signer 127.0.0.1:{self.federation.ports.reserve()} --token-file {token}"
        line += f" --name spiffe://{self.federation.trust_domain}/workload/pod"
        return Launch(line.split(), saying("enrollment started"))

    def console(self, volume: Volume) -> Launch:
        return Launch(self._claviger("console", volume), console_probe())

    def export(self, volume: Volume) -> Launch:
        line = f"audit export eu --follow --jurisdiction EU --cursor {self._place('cursor')}"
        return Launch(self._claviger(line, volume), self._await_record)

    def tail(self, volume: Volume) -> Launch:
        return Launch(self._claviger("audit tail eu --follow --lines 1000", volume), self._await_record)

    def backups(self, volume: Volume) -> Launch:
        line = f"backup schedule eu --every 1m --to {self._backups.to} --shares {self._backups.shares}"
        return Launch(self._claviger(line, volume), await_next_run)

    def drills(self, volume: Volume) -> Launch:
        return Launch(self._claviger(f"drill restore eu --every 1m --from {self._backups.to}", volume), await_next_run)

    def logins(self, volume: Volume) -> Launch:
        return Launch(self._claviger(f"login sync {self.TENANT} --every 1m", volume), await_next_run)
