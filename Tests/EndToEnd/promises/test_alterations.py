"""The gate fails if a wrapper around today's `claviger` alters one thing. It plays only a chapter without nodes."""

import shlex

import pytest
from releases import FOLDERS, released

from local_federation import Programs
from promises.declarations import declared, losses
from promises.judgement import Upgraded, findings, unexpected, unknown
from promises.known_differences import KNOWN
from promises.script import offline
from promises.stage import Cast, play

RELEASE = list(FOLDERS)[-1]
STATUS = "local status --topology topology.yaml"
PREFIX = f"{RELEASE}, all programs upgraded: "


def play_with(programs):
    return play(offline.FIRST, Cast(programs, programs))


@pytest.fixture(scope="module")
def of_release():
    return play_with(released(RELEASE))


@pytest.fixture
def altered(programs, tmp_path):
    """Returns programs whose `claviger` has some shell code appended, if its arguments begin with the words."""

    def wrap(words, code):
        real = shlex.quote(str(programs.folder / "claviger"))
        wrapper = tmp_path / "claviger"
        wrapper.write_text(
            f'#!/bin/sh\ncase "$*" in\n"{words}"*) {real} "$@" {code} ;;\n*) exec {real} "$@" ;;\nesac\n'
        )
        wrapper.chmod(0o755)
        return Programs(tmp_path)

    return wrap


def broken(of_release, played):
    return [text.removeprefix(PREFIX) for text in unknown(findings(RELEASE, Upgraded.ALL, of_release, played), KNOWN)]


def test_a_wrapper_that_alters_nothing_passes(of_release, altered):
    played = play_with(altered(STATUS, "| cat"))

    assert broken(of_release, played) + unexpected(played) == []


def test_a_changed_exit_code_fails(of_release, altered):
    played = play_with(altered("local down", "|| exit 2"))

    assert broken(of_release, played) == ["`local down`: exit code: 1 -> 2"]
    assert len(unexpected(played)) == 1


def test_a_moved_column_fails(of_release, altered):
    swap_first_two = r"| sed -E '/^[[{ ]/!s/^([^ ]+ +)([^ ]+ +)/\2\1/'"

    (finding,) = broken(of_release, play_with(altered(STATUS, swap_first_two)))

    assert finding.startswith(f"`{STATUS}`: columns: 'NODE, REGION, CLOUD, ")
    assert "-> 'REGION, NODE, CLOUD, " in finding


def test_a_changed_json_value_fails(of_release, altered):
    played = play_with(altered(STATUS, """| sed 's/"aws"/"amazon"/'"""))

    assert broken(of_release, played) == [f"`{STATUS}`: [].cloud: 'aws' -> 'amazon'"]


def test_a_renamed_option_fails(altered):
    renamed = altered("--experimental-dump-help", """| sed 's/"trust-domain"/"domain"/'""")

    assert "`ca init`: --trust-domain is gone" in losses(declared(released(RELEASE)), declared(renamed))
