"""The console's server, its login, and the parts that all its pages use."""

import json
import subprocess

import pytest

from local_console.disk_files import TYPES, WEB

MARKUP = "<img src=x onerror=console.log(1)><b>&amp;"


def test_every_file_is_served_as_it_is_in_the_sources(console):
    files = sorted(file for file in WEB.rglob("*") if file.is_file())
    assert len(files) > 10

    for file in files:
        reply = console.request("GET", f"/{file.relative_to(WEB)}")
        assert reply.status == 200, f"add {file.relative_to(WEB)} to files.c"
        assert reply.body == file.read_bytes()
        assert reply.headers["content-type"].startswith(TYPES[file.suffix])


@pytest.mark.parametrize(
    ("method", "path", "status"),
    [
        ("GET", "/", 200),
        ("GET", "/map?x=1", 200),
        ("GET", "/nothing", 404),
        ("GET", "/../files.c", 404),
        ("POST", "/", 405),
        ("GET", "/api/login", 405),
        ("POST", "/api/login", 200),
        ("POST", "/api/map", 401),
        ("POST", "/api/nothing", 401),
    ],
)
def test_every_response_has_the_security_headers_and_no_cookie(console, method, path, status):
    reply = console.request(method, path)

    assert reply.status == status
    assert set(reply.headers["content-security-policy"].split("; ")) == {
        "default-src 'none'",
        *(f"{kind}-src 'self'" for kind in ("script", "style", "img", "connect")),
        *(f"{name} 'none'" for name in ("base-uri", "form-action", "frame-ancestors", "trusted-types")),
        "require-trusted-types-for 'script'",
    }
    assert reply.headers["cache-control"] == "no-store"
    assert reply.headers["x-content-type-options"] == "nosniff"
    assert not {"set-cookie", "access-control-allow-origin"} & set(reply.headers)


@pytest.mark.parametrize(
    ("header", "value"),
    [
        ("Host", "elsewhere.example:{port}"),
        ("Host", "localhost:{port}"),
        ("Host", "127.0.0.1"),
        ("Origin", "http://elsewhere.example"),
        ("Origin", "http://127.0.0.1:1"),
        ("Origin", "https://127.0.0.1:{port}"),
        ("Origin", "null"),
    ],
)
def test_a_foreign_host_or_origin_is_refused_even_with_a_token(console, header, value):
    own = {"Authorization": f"Bearer {console.token}", "Origin": f"http://{console.authority}"}
    foreign = own | {header: value.format(port=console.authority.partition(":")[2])}

    assert console.request("POST", "/api/session", headers=own, body=b"{}").status == 200
    assert console.request("POST", "/api/session", headers=foreign, body=b"{}").status == 403
    assert console.request("GET", "/", headers=foreign).status == 403


def test_only_a_token_in_the_header_is_a_login(console):
    for headers in (
        {"Authorization": "Bearer "},
        {"Authorization": f"Bearer {console.new_code()}"},
        {"Authorization": f"Bearer {console.token}0"},
        {"Cookie": f"token={console.token}"},
    ):
        assert console.request("POST", "/api/session", headers=headers, body=b"{}").status == 401


def test_a_wrong_request_is_refused_with_its_cause(console):
    def message(**fields):
        return console.call("drill/start", **fields)["error"]["message"]

    assert message() == "region is required"
    assert message(region=1) == "region must be a text"
    assert message(region="eu-west", holdSeconds=0) == "holdSeconds must be a whole number from 1 to 1800"
    assert "may only have the fields" in message(region="eu-west", force=True)
    assert "there is no region 'mars'" in message(region="mars")
    assert console.request("POST", "/api/login", body=b" " * 2000).status == 413
    assert "not JSON" in json.loads(console.request("POST", "/api/login", body=b"{").body)["error"]["message"]


@pytest.mark.parametrize(
    ("arguments", "code", "cause"),
    [
        (["--port", "70000"], 2, "not in the range"),
        (["--jurisdiction", "eu"], 2, "such as EU"),
        (["--key", "missing.key"], 1, "missing.key"),
        (["--port", "{port}"], 1, "cannot listen on 127.0.0.1"),
    ],
)
def test_a_console_that_cannot_start_says_why(shared_federation, console, arguments, code, cause):
    arguments = [word.format(port=console.authority.partition(":")[2]) for word in arguments]

    result = shared_federation.claviger("console", *arguments, check=False)

    assert (result.code, result.stdout) == (code, b"")
    assert cause in result.stderr


def test_a_jurisdiction_that_no_region_has_gets_a_warning(shared_federation, start_console):
    earlier = set(shared_federation.folder.glob("console-*.log"))

    # The console reads Enter only after it has compared the names.
    start_console(shared_federation, "--jurisdiction", "EU", "--jurisdiction", "XX").new_code()

    (log,) = set(shared_federation.folder.glob("console-*.log")) - earlier
    assert [line for line in log.read_text().splitlines() if "warning" in line] == [
        "warning: no region has the jurisdiction XX, so all placements are closed; the topology has EU"
    ]


def test_a_link_logs_in_once_and_the_login_survives_a_reload_but_not_a_logout(console, browser):
    link = f"{console.origin}/map#code={console.new_code()}"
    browser.driver.get(f"{console.origin}/")
    browser.find("h1", "Log in with a link")

    browser.driver.get(link)
    browser.find(".account", "operator/admin")
    assert browser.driver.current_url == f"{console.origin}/map"
    browser.driver.refresh()
    browser.find("h1", "Map")
    assert browser.script("return [Object.keys(sessionStorage), localStorage.length, document.cookie]") == [
        ["token"],
        0,
        "",
    ]
    token = browser.script("return sessionStorage.token")

    browser.click("Log out")
    browser.find(".login", "You have logged out")
    assert console.request("POST", "/api/session", headers={"Authorization": f"Bearer {token}"}).status == 401
    # Here only the fragment changes, so the page is not loaded again.
    browser.driver.get(link)
    browser.find(".login", "This link was already used")
    assert browser.script("return sessionStorage.length") == 0


def test_a_narrow_window_shows_the_trust_domain_and_the_links_to_all_pages(console, browser):
    browser.set_window(width=360)
    browser.log_in(console, "/keys?key=junk")

    assert "Try again" not in browser.find(".error", "placement/tenant/key").text
    assert "claviger.local" in browser.text(".brand")
    assert browser.driver.title == "Keys · claviger.local · Claviger"
    assert all(link.rect["x"] + link.rect["width"] <= 360 for link in browser.all(".top nav a"))


def test_text_stays_text_and_control_characters_are_spelled_out(console, browser):
    browser.log_in(console)
    source = """return import("/lib/dom.js").then(({ h }) => {
        const element = h("p", { title: arguments[0] }, arguments[0]);
        return [element.childElementCount, element.textContent];
    })"""

    assert browser.script(source, f"{MARKUP}\u202e\x1b\n") == [0, f"{MARKUP}\\u202e\\u001b\n"]


def test_a_shell_reads_a_shown_command_line_as_the_words_that_it_was_made_of(console, browser):
    words = ["a=b", "=x", "", "two words", "it's", '"$(id)"', "`id`", "*", "~", "#", "!1", "{a,b}", "a;b|c&d", "\\"]
    words += ["größe", "line\nbreak's\\", "\x1b[2J7", "\u202e", MARKUP, "--", "-x"]
    browser.log_in(console)
    source = 'return import("/lib/format.js").then(({ commandLine }) => commandLine(...arguments))'

    line = browser.script(source, words, ["--dir", "my federation"])
    read = subprocess.run(["bash", "-c", f"claviger() {{ printf '%s\\0' \"$@\"; }}; {line}"], capture_output=True)

    assert read.stdout.decode().split("\0")[:-1] == [*words[:-2], "--dir", "my federation", "--", "-x"]
    assert line.isprintable()
