"""Sets up a control-plane machine with `claviger kubernetes setup`, and follows the steps that it prints."""

import shutil
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import yaml
from plugin_probes import get

from kubernetes_demo.api_server import APIServer
from local_federation import Federation, Server


class Machine:
    """A folder stands for the machine's disk. This class does the part of its kubelet and of its operator."""

    def __init__(self, federation: Federation, name: str, *, options: Sequence[str], cleanup: ExitStack) -> None:
        self._federation = federation
        self._name = name
        self._cleanup = cleanup
        self._disk = federation.folder / name
        self.metrics_port = federation.ports.reserve()
        self.report = federation.json(
            *("kubernetes", "setup", *options, f"--machine={name}", f"--out={self._disk}/etc"),
            *(f"--socket-dir={self._disk}/run", f"--manifest-dir={self._disk}/manifests"),
            f"--metrics-address=127.0.0.1:{self.metrics_port}",
            f"--health-address=127.0.0.1:{federation.ports.reserve()}",
        )
        self.pod: Any = None
        self.plugin: Server
        self.api_server: APIServer

    def step(self, name: str) -> Any:
        return next(step for step in self.report["steps"] if step["id"] == name)

    def follow(self, step: Any, *, variables: Mapping[str, str]) -> None:
        """Copies the step's files to the federation's folder, and runs its commands there as they are printed."""
        for file in step["files"]:
            if Path(file).is_absolute():
                shutil.copy(file, self._federation.folder)
        for command in step["commands"]:
            self._federation.run("env", *(f"{name}={value}" for name, value in variables.items()), "sh", "-c", command)

    def start_pod(self) -> None:
        """Runs the command of the static pod, and waits for its probes."""
        (manifest,) = (self._disk / "manifests").iterdir()
        self.pod = yaml.safe_load(manifest.read_text(encoding="utf-8"))
        for volume in self.pod["spec"]["volumes"]:
            folder = Path(volume["hostPath"]["path"])
            if volume["hostPath"]["type"] == "DirectoryOrCreate":
                folder.mkdir(exist_ok=True)
            assert folder.is_dir()
        (container,) = self.pod["spec"]["containers"]
        log = self._federation.folder / f"{self._name}-plugin.log"
        environment = self._federation.programs.environment()
        self.plugin = Server(container["command"] + container["args"], log=log, environment=environment)
        self._cleanup.callback(self.plugin.kill)
        self.plugin.start(is_ready=self.passes_probes)

    def passes_probes(self) -> bool:
        (container,) = self.pod["spec"]["containers"]
        targets = [container[probe]["httpGet"] for probe in ("livenessProbe", "readinessProbe")]
        return all(get(target["port"], target["path"])[0] == 200 for target in targets)

    def start_api_server(self, step: Any, *, etcd_url: str) -> None:
        (flag,) = step["flags"]
        encryption = Path(flag.removeprefix("--encryption-provider-config="))
        needed = {encryption.parent} | {Path(provider["socket"]).parent for provider in self.report["providers"]}
        assert needed == set(map(Path, step["mounts"]))
        self.api_server = APIServer(
            self._federation, etcd_url=etcd_url, encryption=encryption, name=f"{self._name}-api", hostname=self._name
        )
        self._cleanup.callback(self.api_server.kill)
        self.api_server.start()
