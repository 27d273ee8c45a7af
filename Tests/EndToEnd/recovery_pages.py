"""Plays the commands of the manual's pages about disasters as they are printed."""

import re
from collections.abc import Iterator
from contextlib import contextmanager

from disasters import APP, create_key, insist, issue, name_custodians
from page_blocks import Step, snippets, steps
from page_reader import Reader

from local_federation import ROOT, Federation, Result
from local_federation.federation import TRUST_DOMAIN

LATE = "eu/acme/late"
THIEF = f"spiffe://{TRUST_DOMAIN}/workload/thief"
# Places in a log, and the nodes of `start_with_learners`.
VARYING = (r"(?:entry|term) \d+", r"^\d+(?=\s)", r"\bus-\d\b")
# A person answers the question, and waits the five seconds that `placement recover` asks for.
OPERATOR = """
claviger() {
    case "$1 $2" in
    "recover "*) command claviger "$@" --yes; return ;;
    "placement recover" | "placement adopt" | "approval sign" | "restore eu") set -- "$@" --yes ;;
    esac
    for try in $(seq 60); do
        command claviger "$@" 2> said && { cat said >&2; return; }
        grep -q 'retry in\\|has its majority' said || break
        sleep 1
    done
    cat said >&2
    return 1
}
"""


def section(page: str, heading: str) -> str:
    """The text from a heading of a guide to the next one."""
    text = (ROOT / f"docs/guides/{page}.md").read_text(encoding="utf-8").replace("/srv/claviger", "srv")
    found = re.search(rf"^#+ {heading}\n(.*?)(?=^#+ |\Z)", text, re.MULTILINE | re.DOTALL)
    assert found, f"{page}.md has no heading '{heading}'"
    return found[1]


def commands(page: str, heading: str) -> list[str]:
    """The lines of the blocks under a heading, without their output."""
    code = "".join(snippets(f"{page}.md", heading))
    assert code, f"{page}.md has no commands under '{heading}'"
    return code.replace("/srv/claviger", "srv").replace("\\\n", "").splitlines()


def play(federation: Federation, lines: list[str], code: int = 0, **variables: object) -> Result:
    """Runs the lines in one shell, which must end with this exit code."""
    settings = [f"{name}={value}" for name, value in variables.items()]
    script = OPERATOR + "\n".join(lines)
    result = federation.run("env", *settings, "bash", "-euo", "pipefail", "-c", script, check=False)
    assert result.code == code, result.text + result.stderr
    return result


def make_operator(reader: Reader) -> None:
    """Lets a reader confirm what the commands ask, and find `/srv/claviger` in the federation's folder."""
    reader.replacements["/srv/claviger"] = "srv"
    reader.varying += VARYING
    reader.run(OPERATOR)


@contextmanager
def operator_of(federation: Federation) -> Iterator[Reader]:
    with Reader(federation) as reader:
        make_operator(reader)
        yield reader


def consult_doctor(reader: Reader, runbook: str) -> list[Step]:
    """Waits for the finding with which a runbook of recovery-by-hand.md begins, and returns its other steps."""
    doctor, *others = steps("guides/recovery-by-hand.md", runbook)
    reader.play_step(doctor, is_repeated=True)
    return others


def keep_beforehand(federation: Federation) -> None:
    play(federation, commands("recovery", "What to keep beforehand"))


def export_audit(federation: Federation, *nodes: str) -> None:
    for node in nodes:
        options = ["--jurisdiction", "EU", "--file", f"{node}.jsonl", "--cursor", f"{node}.cursor"]
        insist(federation, "audit", "export", "--node", node, *options)


def is_refused(federation: Federation, identity: str, ciphertext: bytes) -> bool:
    return federation.claviger("decrypt", "--identity", identity, stdin=ciphertext, check=False).code != 0


def set_up(federation: Federation) -> bytes:
    """Names custodians, and returns a ciphertext of a key that the identities `app` and `thief` may use."""
    sealed = create_key(federation)
    for principal, folder in ((APP, "app"), (THIEF, "thief")):
        issue(federation, principal, folder)
        federation.allow(placement="eu", tenant="acme", actions=["use"], principal=principal)
        insist(federation, "decrypt", "--identity", folder, stdin=sealed)
    name_custodians(federation)
    return sealed
