"""Takes the README's picture: the map of six regions, a few seconds after the leader's region was killed."""

import os
import sys
import time
from pathlib import Path

from local_console import Browser, Console
from local_federation import ROOT, Federation, Programs, RunError, wait_for
from local_federation.signals import interrupt_on_signals

# The pages use the system's font, and the picture should not depend on which one that is.
FONTS = """<fontconfig>
  <dir>/usr/share/fonts/opentype/inter</dir>
  <cachedir>{cache}</cachedir>
  <match><edit name="family" mode="prepend" binding="strong"><string>Inter</string></edit></match>
</fontconfig>
"""


def take(file: Path) -> None:
    with Federation(Programs.from_environment()) as federation:
        federation.up(ROOT / "topology/local.yaml")
        fonts = federation.folder / "fonts.conf"
        fonts.write_text(FONTS.format(cache=federation.folder / "fonts"), encoding="utf-8")
        os.environ["FONTCONFIG_FILE"] = str(fonts)
        with Console(federation) as console, Browser() as browser:
            browser.set_window(width=1320, height=1200)
            browser.log_in(console)
            browser.find(".summary", "Every placement has all its voters")
            # The time line begins when the map is opened.
            time.sleep(8)
            leader = wait_for("eu has a leader", lambda: federation.leader("eu"))
            federation.kill(leader)
            browser.find(f"[data-row=eu] td:not([data-region={leader}]) .leader")
            # The bars of the time line need this long to have room for their words.
            time.sleep(8)
            file.parent.mkdir(parents=True, exist_ok=True)
            browser.set_window(width=1320, height=browser.script("return document.body.offsetHeight + 1"))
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
