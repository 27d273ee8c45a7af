"""The scripts behind the systemd units of recurring jobs. packaging/test-install runs the units themselves."""

import os
import re
import subprocess
from pathlib import Path

import pytest

PACKAGING = Path(__file__).resolve().parents[2] / "packaging"
SETTINGS = {
    "CLAVIGER_ENDPOINT": "eu-1:7201",
    "CLAVIGER_IDENTITY": "/id",
    "BACKUP_TO": "/b",
    "BACKUP_SHARES": "/s",
    "BACKUP_EVERY": "15m",
}
SUCCESS = {"SERVICE_RESULT": "success", "EXIT_CODE": "exited", "EXIT_STATUS": "0"}


def job(folder: Path, line: str, variables: dict[str, str]) -> subprocess.CompletedProcess[str]:
    environment = {"PATH": os.environ["PATH"], "METRICS_DIRECTORY": str(folder)} | variables
    command = [str(PACKAGING / "jobs/job"), *line.split()]
    return subprocess.run(command, env=environment, capture_output=True, text=True, check=False)


def metrics(folder: Path) -> dict[str, int]:
    (file,) = folder.iterdir()
    return {name: int(value) for name, value in re.findall(r"claviger_unit_(\w+)\{.*\} (\d+)", file.read_text())}


def intervals(folder: Path, files: dict[str, str]) -> dict[str, str]:
    for name, text in files.items():
        (folder / name).write_bytes(text.encode())
    environment = {"PATH": os.environ["PATH"], "CLAVIGER_JOBS_DIRECTORY": str(folder)}
    subprocess.run([PACKAGING / "jobs/claviger-timers", folder / "out"], env=environment, check=True)
    return {path.parent.name: path.read_text().split("=")[-1].strip() for path in folder.glob("out/*/*.conf")}


def test_a_job_is_visible_before_its_first_result(tmp_path: Path) -> None:
    assert job(tmp_path, "begin backup eu", SETTINGS).returncode == 0
    assert metrics(tmp_path) == {"interval_seconds": 900, "last_success_timestamp_seconds": 0}


@pytest.mark.parametrize(
    "result",
    [
        {"SERVICE_RESULT": "exit-code", "EXIT_STATUS": "1"},
        {"SERVICE_RESULT": "timeout"},
        {"EXIT_CODE": "killed", "EXIT_STATUS": "TERM"},
    ],
)
def test_a_run_that_did_not_finish_keeps_the_time_of_the_last_success(tmp_path: Path, result: dict[str, str]) -> None:
    job(tmp_path, "end backup eu", SETTINGS | SUCCESS)
    before = metrics(tmp_path)
    assert before["success"] == 1
    assert before["last_success_timestamp_seconds"] > 0

    job(tmp_path, "begin backup eu", SETTINGS)
    job(tmp_path, "end backup eu", SETTINGS | SUCCESS | result)

    assert metrics(tmp_path) == before | {"success": 0}


@pytest.mark.parametrize(
    ("task", "change", "words"),
    [
        ("backup", {"BACKUP_SHARES": ""}, "BACKUP_SHARES is not set"),
        ("backup", {"BACKUP_EVERY": "hourly"}, "not like 15m"),
        ("prune", {"PRUNE_EVERY": "7"}, "not like 15m"),
        ("drill", {"CLAVIGER_ENDPOINT": ""}, "CLAVIGER_ENDPOINT is not set"),
        ("renew", {}, "SIGNER is not set"),
        ("audit-export", {"AUDIT_EXPORT_OPTIONS": "--jurisdiction EU --syslog-plain"}, "no destination"),
    ],
)
def test_wrong_settings_are_named_and_seen(tmp_path: Path, task: str, change: dict[str, str], words: str) -> None:
    result = job(tmp_path, f"begin {task} eu", SETTINGS | change)

    assert result.returncode == 2
    assert words in result.stderr
    assert metrics(tmp_path)["last_success_timestamp_seconds"] == 0


def test_timers_get_the_intervals_of_files_as_people_save_them(tmp_path: Path) -> None:
    files = {
        "eu.env": '# BACKUP_EVERY=9h\r\nBACKUP_EVERY=2h\r\n BACKUP_EVERY = "15m" \r\nPRUNE_EVERY=2d',
        "eu.prune.env": "PRUNE_EVERY='7d'\n",
        "us.env": "BACKUP_EVERY=soon\n",
    }
    assert intervals(tmp_path, files) == {"claviger-backup@eu.timer.d": "15m", "claviger-prune@eu.timer.d": "7d"}


def test_without_settings_no_timer_is_changed(tmp_path: Path) -> None:
    assert intervals(tmp_path, {}) == {}


@pytest.mark.parametrize("task", ["backup", "prune", "drill", "wipe", "renew"])
def test_monitoring_expects_the_default_interval_of_the_timer(tmp_path: Path, task: str) -> None:
    job(tmp_path, f"end {task} eu", {})
    every = {3600: "1h", 86400: "1d"}[metrics(tmp_path)["interval_seconds"]]

    assert f"OnUnitActiveSec={every}\n" in (PACKAGING / f"systemd/claviger-{task}@.timer").read_text()
