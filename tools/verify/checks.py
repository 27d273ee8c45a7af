"""The checks that run one command."""

import sys

from verify.context import Context, Figure, PartFailed
from verify.folders import BUILD


def make(context: Context, target: str) -> Figure:
    context.succeed(["make", target])
    return Figure()


def build(context: Context, target: str, tests: str) -> Figure:
    context.succeed(["make", target])
    if not (BUILD / tests).is_file():
        raise PartFailed(f"`make {target}` left no {BUILD / tests}")
    version = context.succeed([BUILD / "clavigerd", "--version"]).require(r"clavigerd \d.*")[0]
    if "unoptimized" in version:
        raise PartFailed(f"{BUILD} has {version}; remove that link and run `make {target}`")
    return Figure(f"{version}, optimized, with tests")


def closures(context: Context, module: str) -> Figure:
    output = context.run([sys.executable, "-m", "closure_symbols", BUILD, "--module", module])
    found, shared = map(int, output.require(r"(\d+) closures, (\d+) shared symbols$").groups())
    return output.conclude(
        Figure(counts={"closures": found, "shared symbols": shared}), is_good=found > 0 and not shared
    )


def kubernetes_demo(context: Context) -> Figure:
    context.succeed([sys.executable, "-m", "kubernetes_demo"], {"CLAVIGER_BIN": str(BUILD)})
    return Figure("every claim holds")


def clusters_demo(context: Context) -> Figure:
    environment = {"CLAVIGER_BIN": str(BUILD), "PYTHONPATH": "tools:Tests/EndToEnd"}
    context.succeed([sys.executable, "Tests/EndToEnd/several_clusters/demo.py"], environment)
    return Figure("every claim holds")
