"""Replaces what differs between two plays of the same programs by a description of its shape.

A value that lacks the expected shape stays as it is, so a changed type or notation is still a difference.
"""

import re
import socket
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any

from promises.comparison import is_same
from promises.outcomes import Outcome

DAY = 86_400
TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z")
BACKUP_NAME = re.compile(r"\d{8}T\d{9}Z")
VERSION = r"\b0\.\d+\.\d+(\+unoptimized)?"
ADDRESS = re.compile(r"(?<=127\.0\.0\.1:)\d+")


@dataclass(frozen=True)
class Surroundings:
    """What a play knows of itself. `now` is in seconds since 1970."""

    folder: str
    port_names: Mapping[int, str]
    now: float


Mask = Callable[[Any], Any]


@dataclass(frozen=True)
class Varying:
    """`commands` and `places` are regular expressions for the whole name of a command and of a place."""

    commands: str
    places: str
    mask: Mask


def number(value: Any) -> Any:
    return "<number>" if type(value) in (int, float) else value


def parts(pattern: str) -> Mask:
    """Masks the parts of a text that match."""
    return lambda value: re.sub(pattern, "<varies>", value) if isinstance(value, str) else value


def random_text(characters: str, shortest: int) -> Mask:
    """Masks each word of these characters that is long enough to be random, and keeps its length."""
    word = re.compile(f"(?<![{characters}])[{characters}]{{{shortest},}}")

    def mask(value: Any) -> Any:
        return word.sub(lambda found: f"<{len(found[0])} random>", value) if isinstance(value, str) else value

    return mask


def emptied(value: Any) -> Any:
    return type(value)() if isinstance(value, list | dict) else value


def first_item(value: Any) -> Any:
    return value[:1] if isinstance(value, list) else value


def either(*values: Any) -> Mask:
    return lambda value: "<varies>" if any(is_same(value, one) for one in values) else value


def days_left(value: Any) -> Any:
    """A certificate of 30 days has 29 left from its second second. The script's lifetimes are multiples of 5."""
    return value + 1 if type(value) is int and value % 5 == 4 else value


def by_check(findings: Any) -> Any:
    """The doctor's findings have no order, and a new check is like a new key of an object."""
    if not isinstance(findings, list):
        return findings
    checks: dict[str, list[Any]] = {}
    for finding in sorted(findings, key=lambda finding: str(finding.get("subject"))):
        checks.setdefault(str(finding.get("check")), []).append(finding)
    return checks


HEX = random_text("0-9a-f", 8)
BASE64 = random_text("0-9A-Za-z+/=", 16)
ACCESS_KEY = parts(r"(?<=^CLV[KT])[0-9A-Z]{16}$")
NODE = parts(r"^(west|central|north|spare-1)$")
STATUS = "(cluster|federation) status"
AUDIT = "audit (search|tail)"

RULES = [
    # Keys, IDs and what is computed from them are random.
    Varying("(key|grant|approval|secret|lease) .*", r"(\[\])?\.(id|revoked)", HEX),
    Varying("(alias|kubernetes|publication|subscription) .*", r".*\.(keyID|keyId)", HEX),
    Varying("key .*", r"\.arn", parts(r"(?<=key/)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")),
    Varying("(approval|backup|custodian|partner) .*", r".*\.fingerprint", HEX),
    Varying("approval show", r"\.text", parts(r"(?<=command: )\w{64}|(?<=SHA-256 )\w{64}|(?<=nonce: )\d+")),
    Varying("ca .*|node join", r".*\.(key|authority|issuer|subject|trusts\[\])", HEX),
    Varying("partner (add|list)|kubernetes setup", r".*\.authorities\[\]\.key|\.requestedKey", HEX),
    Varying("partner describe", r"\.authorities\[\]", parts(r"^MII[0-9A-Za-z+/]+=*$")),
    Varying("data-key|encapsulate|key public", r"\.(ciphertext|plaintext|publicKey|pem)", BASE64),
    Varying("key public", r"\.keys\[\]\.(kid|x|y)", parts(r"^[\w-]{43}$")),
    Varying("report .*|key receipt|drill region-loss", r"\.(signature|sha256)", HEX),
    Varying("report .*", r"\.keys\[\]\.id|\.grants\[\]\.grant|\.findings\[\]\.examples\[\]", HEX),
    Varying("report residency", r"\.recordedExports\[\]\.(recipient|approval)", HEX),
    Varying("credential create", r"\.(secretAccessKey|token)", HEX),
    Varying("credential .*|report access|lease list", r".*\.(accessKeyID|tokenAccessor)", ACCESS_KEY),
    Varying("lease list", r"\[\]\.(account|name)", parts(r"[0-9a-f]{24}$")),
    Varying(AUDIT, r"\[\]\.(keyID|resources\[\]\.uid)", HEX),
    Varying(AUDIT, r"\[\]\.(requestID|api\.request\.uid)", parts(r"(?<=^#)\w+-\w+$")),
    # The system chooses processes and the ports of callers.
    Varying("local .*", r"\[\]\.pid", number),
    Varying(AUDIT, r"\[\]\.source", parts(r"(?<=:)\d+$")),
    Varying(AUDIT, r"\[\]\.src_endpoint\.port", number),
    # Elections choose leaders, and a client chooses the node that it asks.
    Varying(STATUS + "|placement (list|show)", r".*\.(leader|answeredBy)", NODE),
    Varying("report .*|key receipt", r"\.madeBy", NODE),
    Varying("drill region-loss", r"\.signedBy", parts(r"^[\w-]+(?=, a holder)")),
    Varying(AUDIT, r"\[\]\.node", NODE),
    # Nodes write log entries and audit records by their own timers, so positions and sizes vary.
    Varying(STATUS, r"\.groups\[\]\.(term|commit|applied|lag|replicas\[\]\.applied)", number),
    Varying("report .*", r"\.logIndex", number),
    Varying("backup (create|list)", r".*\.(term|index|bytesWritten|chunksWritten)", number),
    Varying("backup init", r"\.checks\[\]", parts(r"(?<=entry )\d+|\d+(?= bytes| of \d+ chunks)")),
    Varying("placement recover", r"\.survivors\[\]\.(lastTerm|lastIndex|commit)", number),
    Varying("placement recover", r"\.newestBackup\.text", parts(r"(?<=entry )\d+|(?<=term )\d+")),
    Varying(AUDIT, r"\[\]\.((metadata\.|records\[\]\.)?sequence|change\.(term|index))", number),
    Varying("audit verify", r"\[\]\.(proven|provenThrough|unproven)", number),
    # Destructions that follow each other closely share one turnover.
    Varying("report residency", r"\.epochKeys\[\]\.epoch", number),
    # These are clocks and measurements.
    Varying(AUDIT, r"\[\]\.(time|(unmapped\.)?(latencyNanoseconds|freshnessMilliseconds))", number),
    Varying(AUDIT, r"\[\]\.(timeNanoseconds|metadata\.uid)", parts(r"(?<=:)\d+:\d{19}$|^\d{19}$")),
    Varying(STATUS, r"\.groups\[\]\.freshnessMilliseconds", number),
    Varying("ca .*|node join", r".*\.daysLeft", days_left),
    Varying("drill restore|restore", r"\.(dataLossSeconds|recoverySeconds|seconds)", number),
    Varying("kubernetes (list|forget)", r".*\.ageSeconds", number),
    Varying("alias .*", r"(\[\])?\.generation", number),
    # The rotation after a revocation is awaited for only a second.
    Varying("publication revoke", r"\.needsRotation", either(False, True)),
    Varying("publication revoke", r"\.awaitedVersion", either(None, 2)),
    # A drill measures, and on a busy machine calls time out.
    Varying("drill region-loss", r"\.(started|outage|objectives\[\]\.measured|timeLine\[\]\.time)", number),
    Varying("drill region-loss", r"\.(rows|probes)\[\]\.(calls|failed|longestCall|longestGap)", number),
    Varying("drill region-loss", r"\.(written|writes)\[\]\.(acknowledged|beforeSilence)", number),
    Varying("drill region-loss", r"\.rows\[\]\.failures|\.probes\[\]\.errors", emptied),
    Varying("drill region-loss", r"\.timeLine", first_item),
    Varying("doctor", r"\.findings\[\]\.text", parts(r"[\d.]+ [KMGT]iB(?= of)|\d+(?= are$| ms| days)")),
    Varying("doctor", r"\.findings", by_check),
    # Each release has its own version.
    Varying(STATUS, r"\.nodes\[\]\.version", parts(VERSION)),
    Varying("doctor", r"\.findings\[\]\.text", parts(VERSION)),
]


def steady(outcome: Outcome, command: str, surroundings: Surroundings) -> Outcome:
    rules = [rule for rule in RULES if re.fullmatch(rule.commands, command)]

    def visit(value: Any, place: str) -> Any:
        if isinstance(value, dict):
            value = {key: visit(member, f"{place}.{key}") for key, member in value.items()}
        elif isinstance(value, list):
            value = [visit(item, f"{place}[]") for item in value]
        elif isinstance(value, str):
            value = _steady_text(value, surroundings)
        elif place.endswith("Port"):
            value = surroundings.port_names.get(value, value)
        for rule in rules:
            if re.fullmatch(rule.places, place):
                value = rule.mask(value)
        return value

    return replace(outcome, value=visit(outcome.value, ""))


def _steady_text(text: str, surroundings: Surroundings) -> str:
    text = text.replace(f"file://{socket.gethostname()}/", "file://<host>/").replace(surroundings.folder, "<folder>")
    text = ADDRESS.sub(lambda port: surroundings.port_names.get(int(port[0]), port[0]), text)
    text = BACKUP_NAME.sub("<backup>", text)
    return TIME.sub(lambda time: _steady_time(time, surroundings), text)


def _steady_time(time: re.Match[str], surroundings: Surroundings) -> str:
    """A time becomes whole days from the play, and its precision. The script's own dates are in 2099, and stay."""
    if time[0].startswith("2099-"):
        return time[0]
    days = round((datetime.fromisoformat(time[0]).timestamp() - surroundings.now) / DAY)
    return f"<now{days:+} days{' with fraction' if time[1] else ''}>"
