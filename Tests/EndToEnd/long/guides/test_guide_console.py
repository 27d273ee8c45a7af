"""Starts the console as its guide does. test_console_map.py looks at the map in a browser."""

import json
import shlex

from page_blocks import missing_lines, shown_output, steps

from local_federation import Server


def test_the_console_prints_a_link(shared_federation):
    (step,) = steps("guides/console.md")
    log = shared_federation.folder / "console-of-the-guide.log"
    console = Server(shlex.split(step.commands), log=log, environment=shared_federation.programs.environment())
    try:
        console.start(is_ready=lambda: not missing_lines(step.shown, log.read_text(encoding="utf-8")))
    finally:
        console.kill()


def test_a_used_link_is_refused_in_the_words_of_the_guide(console):
    login = json.dumps({"code": console.new_code()}).encode()
    console.request("POST", "/api/login", body=login)

    refusal = json.loads(console.request("POST", "/api/login", body=login).body)["error"]["message"]

    assert refusal == shown_output("console.md", "If the link does not work").strip()
