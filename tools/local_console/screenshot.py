"""Takes the README's picture: the map of six regions, a few seconds after the leader's region was killed."""

import sys
import time
from pathlib import Path

from local_console import Browser, Console
from local_federation import ROOT, Federation, Programs, RunError
from local_federation.signals import interrupt_on_signals


def take(file: Path) -> None:
    with Federation(Programs.from_environment()) as federation:
        federation.up(ROOT / "topology/local.yaml")
        with Console(federation) as console, Browser() as browser:
            browser.set_window(width=1320, height=850)
            browser.log_in(console)
            browser.find("[data-row=eu] [data-region=eu-west] .leader")
            browser.find(".summary", "Every placement has all its voters")
            federation.kill("eu-west")
            browser.find("[data-row=eu] td:not([data-region=eu-west]) .leader")
            # The bars of the time line need this long to have room for their words.
            time.sleep(15)
            file.parent.mkdir(parents=True, exist_ok=True)
            browser.screenshot(file)
            if messages := browser.take_log():
                raise RunError(f"The browser has logged: {messages}")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit("usage: python -m local_console.screenshot FILE.png")
    interrupt_on_signals()
    try:
        take(Path(sys.argv[1]))
    except RunError as error:
        sys.exit(f"screenshot: {error}")
    print(f"screenshot: wrote {sys.argv[1]}")
