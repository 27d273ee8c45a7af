"""Every command and option of a release still exists, and the script plays every command."""

import pytest
from releases import FOLDERS, released

from promises.declarations import declared, losses
from promises.script import NEVER_SUCCEEDS, NOT_PLAYED, STORIES
from promises.steps import Step

NEWEST = list(FOLDERS)[-1]


def commands_of(release):
    return {command.name for command in declared(released(release)).commands.values() if not command.is_group}


def commands_played(release, condition=lambda step: True):
    steps = [item for story in STORIES for item in story.items(release) if isinstance(item, Step)]
    return {declared(released(release)).command_of(step.line).name for step in steps if condition(step)}


@pytest.mark.parametrize("release", FOLDERS)
@pytest.mark.parametrize("program", ["claviger", "clavigerd", "claviger-kms-plugin"])
def test_no_command_or_option_is_gone(programs, program, release):
    assert list(losses(declared(released(release), program), declared(programs, program))) == []


@pytest.mark.parametrize("release", FOLDERS)
def test_the_script_plays_each_command_with_success(release):
    successful = commands_played(release, lambda step: step.code == 0)

    assert commands_of(release) - successful - NOT_PLAYED.keys() - NEVER_SUCCEEDS.keys() == set()


def test_the_exceptions_are_needed():
    assert NOT_PLAYED.keys() <= commands_of(NEWEST) - commands_played(NEWEST)
    assert NEVER_SUCCEEDS.keys() <= commands_played(NEWEST) - commands_played(NEWEST, lambda step: step.code == 0)
