"""The Go example and the generated code, made by the commands of the manual."""

import shutil

import pytest
from disasters import WEST, at, insist
from page_blocks import assert_shown, steps

from local_federation import ROOT, Federation

UNPACKED = ROOT / ".build/go-protobuf"
# Debian's libraries take the place of the modules that this line would download.
MODULE_LINE = "go mod init hello && go mod tidy\n"

pytestmark = pytest.mark.skipif(
    not (UNPACKED / "installed").exists() or not shutil.which("go"), reason="SKIPPED: Go is missing; run make deps-go"
)


def test_the_example_decrypts_and_every_service_compiles(module_federation: Federation) -> None:
    federation = module_federation
    identity = federation.directory / "identities/shop"
    issue = f"ca issue --ca .local/ca --uri spiffe://claviger.local/workload/shop --out {identity}"
    federation.claviger(*issue.split())
    federation.claviger("policy", "put", "eu", "examples", str(ROOT / "examples/policy.yaml"))
    federation.claviger("key", "create", "eu/acme/hello")
    insist(federation, "key", "show", "eu/acme/hello", *at(federation, WEST))
    (federation.folder / "src").mkdir()
    settings = f"""
        export PATH="{UNPACKED}/usr/bin:$PATH" GO111MODULE=off GOPROXY=off GOCACHE="{UNPACKED}/cache"
        export GOPATH="{federation.folder}:{UNPACKED}/usr/share/gocode:/usr/share/gocode"
        cd src
    """
    options = f"-node {federation.endpoints()[WEST]} -identity {identity}"

    def run(script: str, *, check: bool = True):
        return federation.run("bash", "-euo", "pipefail", "-c", settings + script, check=check, seconds=600)

    (step,) = steps("guides/clients.md", "Go")
    commands = step.commands.replace(" examples/", f" {ROOT}/examples/")
    assert MODULE_LINE in commands
    printed = run(commands.replace(MODULE_LINE, "").replace("go run .", f"go run . {options}")).text
    assert printed == "order 7\n"
    assert_shown(step.shown, printed)
    assert "[permissionDenied]" in run(f"cd hello; go run . {options} -key eu/other/hello", check=False).stderr

    # Names that differ for protobuf can be equal in Go, and all services share one package.
    protos = " ".join(file.name for file in (ROOT / "Sources/Messages/ClientMessages/Protos").glob("*.proto"))
    run(f"cd hello; protoc --descriptor_set_in=claviger.protoset --go_out=. --go-grpc_out=. {protos}; go vet ./...")
