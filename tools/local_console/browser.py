"""Debian's Chromium without a window."""

import base64
import os
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any, Self, TypeVar

from selenium.common.exceptions import StaleElementReferenceException, TimeoutException
from selenium.webdriver.chrome.options import Options
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.chrome.webdriver import WebDriver
from selenium.webdriver.common.by import By
from selenium.webdriver.remote.webelement import WebElement
from selenium.webdriver.support.wait import WebDriverWait

from local_console.console import Console
from local_federation import RunError
from local_federation.waiting import PATIENCE_SECONDS

Outcome = TypeVar("Outcome")

SWITCHES = (
    "--headless",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-extensions",
    "--no-proxy-server",
    # The browser can reach nothing but this machine.
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
)


class Browser:
    """Leaving its `with` block closes the browser. Selectors are those of CSS, and every lookup waits."""

    def __init__(self) -> None:
        program = shutil.which("chromium")
        driver = shutil.which("chromedriver")
        if not program or not driver:
            raise RunError("chromium or chromium-driver is missing; run `make deps-interop`")
        # With both paths given, Selenium has no reason to start its manager, which downloads and sends statistics.
        os.environ.update(SE_OFFLINE="true", SE_AVOID_STATS="true")
        options = Options()
        options.binary_location = program
        options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
        # Chromium refuses to run as root with its sandbox.
        for switch in SWITCHES + (("--no-sandbox",) if os.geteuid() == 0 else ()):
            options.add_argument(switch)
        self.driver = WebDriver(options=options, service=Service(executable_path=driver))
        self.patience = float(os.environ.get("CONSOLE_PATIENCE", PATIENCE_SECONDS))
        self.set_window()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.driver.quit()

    def set_window(self, *, width: int = 1360, height: int = 860, dark: bool = False) -> None:
        metrics = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
        scheme = {"name": "prefers-color-scheme", "value": "dark" if dark else "light"}
        self._command("Emulation.setDeviceMetricsOverride", metrics)
        self._command("Emulation.setEmulatedMedia", {"features": [scheme]})

    def log_in(self, console: Console, path: str = "/") -> None:
        """Opens a new link of the console at the page."""
        self.leave()
        self.driver.get(f"{console.origin}{path}#code={console.new_code()}")
        self.find("nav a[aria-current]")

    def leave(self) -> None:
        """Closes the page, which would log errors if its console stopped."""
        self.driver.get("about:blank")

    def take_log(self) -> list[str]:
        """Returns the messages of the browser's log since the last call."""
        return [entry["message"] for entry in self.driver.execute("getLog", {"type": "browser"})["value"]]

    def script(self, source: str, *arguments: object) -> Any:
        """Runs the body of a function in the page, and waits for a promise that it returns."""
        return self.driver.execute_script(source, *arguments)

    def wait_for(self, description: str, probe: Callable[[], Outcome | None]) -> Outcome:
        wait = WebDriverWait(self.driver, self.patience, 0.05, [StaleElementReferenceException])
        try:
            outcome = wait.until(lambda _: probe())
        except TimeoutException:
            raise RunError(f"Waited in vain until {description}. The page says:\n{self.text('body')}") from None
        assert outcome
        return outcome

    def find(self, selector: str, text: str = "") -> WebElement:
        """Returns the first element that matches and contains the text."""

        def probe() -> WebElement | None:
            return next((found for found in self.all(selector) if text in found.text), None)

        return self.wait_for(f"{selector} shows {text!r}", probe)

    def all(self, selector: str) -> list[WebElement]:
        """Returns the elements that match now."""
        return self.driver.find_elements(By.CSS_SELECTOR, selector)

    def text(self, selector: str = "main") -> str:
        """Returns what the matching elements show now."""
        source = "return [...document.querySelectorAll(arguments[0])].map((found) => found.innerText).join('\\n')"
        return str(self.script(source, selector))

    def click(self, text: str, selector: str = "button, a") -> None:
        """Clicks the first element with the text. While a dialog is open, it looks only there."""
        self.find(f"dialog :is({selector})" if self.all("dialog[open]") else selector, text).click()

    def screenshot(self, file: Path | str) -> None:
        """Saves what the window shows as PNG."""
        Path(file).write_bytes(base64.b64decode(self._command("Page.captureScreenshot", {"format": "png"})["data"]))

    def _command(self, name: str, parameters: dict[str, Any]) -> Any:
        return self.driver.execute_cdp_cmd(name, parameters)
