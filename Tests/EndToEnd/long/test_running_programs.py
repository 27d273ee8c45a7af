"""The table of docs/reference/running-programs.md: what signals and changed files do to each program."""

import signal
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

import pytest
from aws_site import three_nodes
from conftest import start
from pkcs11_site import Host, Token, refused
from running_programs import IDENTITY_FILES, Launch, Process, Stage, Volume, issue, replace_authority, saying

from local_federation import wait_for
from local_federation.nodes import running_pid

REFUSAL = "the former one stays in"


@dataclass(frozen=True)
class Row:
    launch: Callable[[Stage, Volume], Launch]
    # Whether it exits with 0 on SIGTERM, and whether it outlives SIGHUP.
    ends_in_order: bool = True
    is_server: bool = True
    # The files that a new authority changes, and what the program says when it has taken them.
    files: tuple[str, ...] = IDENTITY_FILES
    taken: str = "new identity in force"
    # It looks at its files only when it runs, once a minute.
    is_schedule: bool = False


def job(launch, *, is_schedule=False):
    return Row(launch, ends_in_order=False, is_server=False, is_schedule=is_schedule)


PROGRAMS = {
    "plugin": Row(Stage.plugin, taken="the renewed identity is in use"),
    "database": Row(Stage.database, files=()),
    "proxy": Row(Stage.proxy, files=("ca.pem",), taken="new list of authorities in force"),
    "cache": Row(Stage.cache),
    "pkcs11": Row(Stage.pkcs11),
    "signer": Row(Stage.signer, files=()),
    "enrollment": Row(Stage.enrollment, is_server=False, files=()),
    "console": Row(Stage.console, is_server=False),
    "export": job(Stage.export),
    "tail": job(Stage.tail),
    "backups": job(Stage.backups, is_schedule=True),
    "drills": job(Stage.drills, is_schedule=True),
    "logins": job(Stage.logins, is_schedule=True),
}


@pytest.fixture(scope="module")
def stage(programs, request, tmp_path_factory, sanitized_library):
    with ExitStack() as cleanup:
        federation = start(programs, three_nodes(tmp_path_factory.mktemp("running")), request)
        yield Stage(federation, sanitized_library, cleanup)


@pytest.mark.parametrize("name", PROGRAMS)
def test_each_program_ends_on_sigterm_as_process_1(stage, name):
    row = PROGRAMS[name]
    launch = row.launch(stage, stage.volume())
    with Process(stage.federation, launch.command, is_first=True) as process:
        launch.await_service(process)
        process.expect_end(signal.SIGTERM, in_order=row.ends_in_order)


@pytest.mark.parametrize("name", PROGRAMS)
def test_sighup_ends_all_but_servers(stage, name):
    row = PROGRAMS[name]
    launch = row.launch(stage, stage.volume())
    with Process(stage.federation, launch.command) as process:
        launch.await_service(process)
        if not row.is_server:
            process.expect_end(signal.SIGHUP, in_order=row.ends_in_order)
            return
        process.send(signal.SIGHUP)
        launch.await_service(process)
        process.expect_end(signal.SIGINT, in_order=True)


def test_a_node_drains_as_process_1(stage):
    federation = stage.federation
    pid = running_pid(federation.directory / "nodes/eu-north")
    command = Path(f"/proc/{pid}/cmdline").read_text().removesuffix("\0").split("\0")
    federation.kill("eu-north")
    with Process(federation, command, is_first=True) as process:
        saying("node started")(process)

        def is_answered():
            process.send(signal.SIGHUP)
            return "identity unchanged" in process.log()

        process.wait_until("the node has looked at its files", is_answered)
        process.expect_end(signal.SIGTERM, in_order=True)
        assert "draining" in process.log()
    federation.start("eu-north")


def test_the_daemon_follows_its_pin(stage, sanitized_library):
    with Token(stage.federation) as token:
        token.pin_file.write_text("")
        wait_for("the empty file is refused", lambda: "new PIN refused" in token.log())
        with Host(sanitized_library, token.socket) as host:
            host.start()
        token.pin_file.write_text("another-pin\n")
        wait_for("the new PIN is taken", lambda: "new PIN in force" in token.log())
        with Host(sanitized_library, token.socket) as host:
            host.start(logs_in=False)
            with refused("PIN_INCORRECT"):
                host.log_in()
            host.log_in("another-pin")
        assert "another-pin" not in token.log()


class Follower:
    """A program of the table that runs while its files change."""

    def __init__(self, stage, row, cleanup):
        self.row = row
        self.volume = stage.volume(row.files)
        self.launch = row.launch(stage, self.volume)
        self.process = cleanup.enter_context(Process(stage.federation, self.launch.command))
        self.launch.await_service(self.process)

    def count(self, words):
        return self.process.log().count(words)

    def await_more(self, words, count):
        self.process.wait_until(f"{self.launch.command} says {words}", lambda: self.count(words) > count)


def await_service(followers):
    """The schedules are waited for side by side, since each has a minute between its runs."""
    printed = {follower: follower.process.output() for follower in followers if follower.row.is_schedule}
    for follower in followers:
        if follower not in printed:
            follower.launch.await_service(follower.process)
    for follower, before in printed.items():
        process = follower.process
        process.wait_until("the next run has succeeded", lambda p=process, b=before: p.output() != b)


def test_each_program_keeps_its_files_while_they_are_damaged_and_follows_a_new_authority(stage):
    federation = stage.federation
    with ExitStack() as cleanup:
        followers = [Follower(stage, row, cleanup) for row in PROGRAMS.values() if row.files]
        good = {follower: follower.volume.files() for follower in followers}
        for follower in followers:
            follower.volume.swap(good[follower] | {"ca.pem": good[follower]["ca.pem"][:200]})
        await_service(followers)
        for follower in followers:
            follower.await_more(REFUSAL, 0)
        assert [follower.count(REFUSAL) for follower in followers] == [1] * len(followers)
        for server in (follower for follower in followers if follower.row.is_server):
            server.process.send(signal.SIGHUP)
            server.await_more(REFUSAL, 1)

        def hand_out(step, authority):
            issued = issue(federation, federation.operator, authority)
            awaited = {}
            for follower in followers:
                files = {name: issued[name] for name in follower.row.files}
                if files != follower.volume.files() and not follower.row.is_schedule:
                    awaited[follower] = follower.count(follower.row.taken)
                (follower.volume.overwrite if step == 2 else follower.volume.swap)(files)
            for follower, count in awaited.items():
                follower.await_more(follower.row.taken, count)

        replace_authority(federation, hand_out)
        await_service(followers)
