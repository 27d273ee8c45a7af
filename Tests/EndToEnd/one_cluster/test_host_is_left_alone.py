"""What tools/local_clusters promises about the host. These tests start namespaces, and no Kubernetes."""

import os
import signal
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path

import pytest

from local_clusters import installed, obstacle
from local_clusters.sandbox import Sandbox
from local_clusters.workspace import Workspace
from local_federation import ROOT, RunError, wait_for

KILLED_RUN = """
import sys, time
from pathlib import Path
from local_clusters import installed
from local_clusters.sandbox import Sandbox
from local_clusters.workspace import Workspace

workspace = Workspace(Path(sys.argv[1]))
workspace.cgroup.create()
cgroup = workspace.cgroup.child("box")
box = Sandbox("box", disk=workspace.folder / "box", cgroup=cgroup, environment=installed.environment())
box.start()
box.keep_running("sleeper", ["sleep", "600"])
print(workspace.folder, *cgroup.folders, flush=True)
time.sleep(600)
"""


@pytest.fixture(autouse=True)
def _capable_host():
    if reason := obstacle():
        pytest.skip(f"SKIPPED: {reason}")


@pytest.fixture
def start_sandbox(tmp_path):
    """Starts a sandbox in a workspace of its own."""

    def start() -> Sandbox:
        workspace = Workspace(tmp_path)
        cleanup.callback(workspace.remove)
        workspace.cgroup.create()
        cgroup = workspace.cgroup.child("box")
        box = Sandbox("box", disk=workspace.folder / "box", cgroup=cgroup, environment=installed.environment())
        cleanup.callback(box.stop)
        box.start()
        return box

    with ExitStack() as cleanup:
        yield start
    assert list(tmp_path.iterdir()) == []


def test_two_runs_have_the_same_names_and_addresses_and_share_nothing(start_sandbox):
    boxes = [start_sandbox(), start_sandbox()]

    for number, box in enumerate(boxes):
        box.configure_links("link add switch up type bridge", "address add 10.31.0.1/16 dev switch")
        box.write("/etc/claviger-sandbox", str(number))

    assert [box.run("cat", "/etc/claviger-sandbox").text for box in boxes] == ["0", "1"]
    assert not Path("/etc/claviger-sandbox").exists()
    assert str(boxes[0].disk) not in Path("/proc/self/mountinfo").read_text()


def test_the_settings_of_the_host_are_read_only(start_sandbox):
    box = start_sandbox()

    def is_writable(path: str) -> bool:
        return box.run("test", "-w", path, check=False).code == 0

    assert is_writable("/proc/sys/net/ipv4/ip_forward")
    assert not is_writable("/proc/sys/vm/swappiness")
    assert not is_writable("/sys/kernel")
    assert box.run("findmnt", "--noheadings", "--output=FSTYPE", "/proc/sys/kernel/panic").text.split()[-1] == "tmpfs"
    with pytest.raises(RunError, match="would be a file of the host"):
        box.path("/usr/bin")


def test_a_restart_keeps_the_disk_and_nothing_else(start_sandbox):
    box = start_sandbox()
    box.write("/var/lib/kept", "")
    box.write("/run/lost", "")
    box.keep_running("sleeper", ["sleep", "600"])

    box.stop()
    box.start()

    assert (box.path("/var/lib/kept").exists(), box.path("/run/lost").exists()) == (True, False)
    assert "sleep\n" not in box.run("sh", "-c", "cat /proc/[0-9]*/comm", check=False).text


def test_a_killed_run_leaves_no_process_and_the_next_run_removes_the_rest(tmp_path):
    command = [sys.executable, "-c", KILLED_RUN, tmp_path]
    environment = {**os.environ, "PYTHONPATH": str(ROOT / "tools")}
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as run:
        try:
            folder, *cgroups = map(Path, run.stdout.readline().split())
            Workspace(tmp_path).remove()
            assert folder.exists(), "a run that lives must be left alone"
        finally:
            run.send_signal(signal.SIGKILL)

    wait_for("its processes have ended", lambda: not (cgroups[0] / "cgroup.procs").read_text())
    Workspace(tmp_path).remove()

    assert [path for path in (folder, *(cgroup.parent for cgroup in cgroups)) if path.exists()] == []
