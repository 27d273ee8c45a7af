"""Plays the script with each release and with today's programs, and compares the outcomes."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from releases import FOLDERS, released

from promises.judgement import Upgraded, findings, outdated, unexpected, unknown
from promises.known_differences import KNOWN
from promises.script import STORIES
from promises.stage import Cast, play

# A play mostly waits for its nodes, but more federations than this would only queue for two cores.
PLAYS_AT_ONCE = 6
TODAY = "today"
COMPARISONS = [
    (story.name, release, upgraded)
    for story in STORIES
    for release in FOLDERS
    for upgraded in Upgraded
    if story.items(release) and (upgraded == Upgraded.ALL or story.has_older_callers)
]


@pytest.fixture(scope="module")
def plays(programs):
    """The future result of each play, by the story and the releases of the command line and of the nodes."""
    installed = {TODAY: programs} | {release: released(release) for release in FOLDERS}
    stories = {story.name: story for story in STORIES}
    pool = ThreadPoolExecutor(PLAYS_AT_ONCE)
    futures = {}
    for comparison in COMPARISONS:
        for story, command_line, nodes in sides(*comparison):
            if (story, command_line, nodes) not in futures:
                items = stories[story].items(list(FOLDERS)[-1] if command_line == TODAY else command_line)
                cast = Cast(installed[command_line], installed[nodes])
                futures[story, command_line, nodes] = pool.submit(play, items, cast)
    yield futures
    pool.shutdown(cancel_futures=True)


def sides(story, release, upgraded):
    """Names the two plays that are compared."""
    return (story, release, release), (story, TODAY if upgraded == Upgraded.ALL else release, TODAY)


def compare(plays, story, release, upgraded):
    return findings(release, upgraded, *(plays[side].result() for side in sides(story, release, upgraded)))


@pytest.mark.parametrize("story", [story.name for story in STORIES])
def test_each_step_ends_as_the_script_says(plays, story):
    surprises = unexpected(plays[story, TODAY, TODAY].result())

    assert not surprises, "\n".join(surprises)


@pytest.mark.parametrize(("story", "release", "upgraded"), COMPARISONS)
def test_nothing_differs_from_the_release_but_what_is_known(plays, story, release, upgraded):
    broken = unknown(compare(plays, story, release, upgraded), KNOWN)

    assert not broken, "\n".join(["Scripts that were written for the release would notice this:", *broken])


def test_each_known_difference_is_still_there(plays):
    gone = outdated([finding for comparison in COMPARISONS for finding in compare(plays, *comparison)], KNOWN)

    assert not gone, "\n".join(["Remove these from known_differences.py:", *gone])
