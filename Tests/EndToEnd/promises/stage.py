"""Plays a story with given programs, and notes the outcome of each step."""

import json
import re
import shlex
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from typing import Any

from local_federation import Federation, Programs, Result, RunError, wait_for
from local_federation.commands import run_command
from local_federation.nodes import kill_nodes
from local_federation.topology import on_free_ports
from promises.declarations import declared
from promises.outcomes import Form, read_outcome
from promises.replicas import Replicas
from promises.steps import Item, Played, Preparation, Step
from promises.volatile import Surroundings, steady

# A busy machine must not end a call by the default limit of 10 s.
CALL_SECONDS = 60
# Releases that know traces put this one into their audit records.
TRACEPARENT = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"


@dataclass(frozen=True)
class Cast:
    """`command_line` plays the steps. `nodes` has the nodes, and the command line that starts them and prepares."""

    command_line: Programs
    nodes: Programs


class Stage:
    """The folder of one play, with the values that its lines can name."""

    def __init__(self, cast: Cast, federation: Federation, cleanup: ExitStack) -> None:
        self.cast = cast
        self.federation = federation
        self.folder = federation.folder
        self.cleanup = cleanup
        self.values: dict[str, str] = {"folder": str(self.folder), "domain": "spiffe://claviger.local"}
        self._port_names: dict[int, str] = {}
        self._replicas: list[Replicas] = []

    def write(self, name: str, content: str | bytes) -> None:
        file = self.folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content.encode() if isinstance(content, str) else content)
        # Commands refuse files with secrets that others can read.
        file.chmod(0o600)

    def write_topology(self, name: str, text: str, *, directory: str = ".local") -> None:
        """Writes the file of the federation in `directory` with free ports. Outcomes show the ports of `text`."""
        self.write(name, text)
        moved = on_free_ports(self.folder / name, self.federation.ports)
        self.write(name, moved)
        written, reserved = (re.findall(r"Port: (\d+)", version) for version in (text, moved))
        self._port_names |= {int(port): f"<port {label}>" for port, label in zip(reserved, written, strict=True)}
        self.values |= {f"port_{label}": port for port, label in zip(reserved, written, strict=True)}
        api_ports = {node: int(port) for node, port in re.findall(r"name: ([\w-]+), .*apiPort: (\d+)", moved)}
        replicas = Replicas(api_ports, self.folder / directory / "identities/admin")
        self._replicas.append(replicas)
        self.cleanup.callback(kill_nodes, self.folder / directory)
        self.cleanup.callback(replicas.close)

    def name_port(self, name: str, port: int) -> None:
        """Lets lines name the port as `{name}`."""
        self.values[name] = str(port)
        self._port_names[port] = f"<{name}>"

    def perform(self, item: Item) -> list[Played]:
        match item:
            case Step():
                return [self._play(item, form) for form in item.forms]
            case Preparation():
                self._prepare(item)
            case _:
                item(self)
        return []

    def _play(self, step: Step, form: Form) -> Played:
        command = declared(self.cast.nodes).command_of(step.line).name
        # The `local` commands start the clavigerd that lies beside them.
        programs = self.cast.nodes if command.startswith("local ") else self.cast.command_line

        def attempt() -> Played:
            result = self._run(programs, step.line, form)
            return Played(step, form, read_outcome(result, form), result.stderr)

        played = attempt()
        deadline = time.monotonic() + CALL_SECONDS
        while step.is_patient and not played.is_as_expected and time.monotonic() < deadline:
            time.sleep(0.25)
            played = attempt()
        surroundings = Surroundings(str(self.folder), self._port_names, time.time())
        return replace(played, outcome=steady(played.outcome, command, surroundings))

    def _prepare(self, preparation: Preparation) -> None:
        form = Form.JSON if preparation.until or preparation.keep else Form.TEXT
        results: list[Result] = []

        def attempt() -> bool:
            results.append(self._run(self.cast.nodes, preparation.line, form))
            if results[-1].code != 0:
                return False
            return preparation.until is None or bool(preparation.until(_parsed(results[-1])))

        try:
            if preparation.until:
                wait_for(f"`claviger {preparation.line}` shows what the script waits for", attempt)
            elif not attempt():
                raise RunError(f"`claviger {preparation.line}` exited with {results[-1].code}.")
        except RunError as error:
            error.add_note("".join(result.text + result.stderr for result in results[-1:]))
            raise
        for name, pick in preparation.keep.items():
            self.values[name] = str(pick(_parsed(results[-1])))

    def _run(self, programs: Programs, line: str, form: Form) -> Result:
        words = shlex.split(line.format(**self.values, form=form.value))
        target = _take_redirection(words, ">")
        source = _take_redirection(words, "<")
        if form == Form.JSON:
            words += ["--output", "json"]
        if "--timeout" not in words and declared(programs).accepts(line, "--timeout"):
            words += ["--timeout", str(CALL_SECONDS)]
        for replicas in self._replicas:
            replicas.catch_up()
        # The user's own Vault, cluster and home must not show in what a command does.
        inherited = programs.environment().items()
        environment = {name: value for name, value in inherited if not name.startswith(("VAULT_", "KUBE", "AWS_"))}
        result = run_command(
            [str(programs.folder / "claviger"), *words],
            folder=self.folder,
            environment=environment | {"HOME": str(self.folder), "TRACEPARENT": TRACEPARENT},
            stdin=(self.folder / source).read_bytes() if source else b"",
            check=False,
        )
        if target:
            self.write(target, result.stdout)
        return result


def _parsed(result: Result) -> Any:
    return json.loads(result.stdout) if result.stdout else None


def _take_redirection(words: list[str], sign: str) -> str | None:
    if words[-2:-1] != [sign]:
        return None
    file = words.pop()
    words.pop()
    return file


@contextmanager
def _stage(cast: Cast) -> Iterator[Stage]:
    with Federation(cast.nodes) as federation, ExitStack() as cleanup:
        try:
            yield Stage(cast, federation, cleanup)
        except Exception as error:
            error.add_note(federation.logs(lines=15))
            raise


def play(items: Sequence[Item], cast: Cast) -> list[Played]:
    """A step with an unexpected outcome does not end the play, because the comparison judges it."""
    played: list[Played] = []
    with _stage(cast) as stage:
        for item in items:
            try:
                played += stage.perform(item)
            except Exception as error:
                # An earlier step is often the cause.
                for earlier in played:
                    if not earlier.is_as_expected:
                        error.add_note(f"`{earlier.step.line}` exited with {earlier.outcome.code}: {earlier.stderr}")
                raise
    return played
