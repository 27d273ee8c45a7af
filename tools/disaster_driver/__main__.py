"""Plays seeds. Exit codes: 0 all have passed; 1 one has failed; 2 wrong usage; 130 interrupted."""

import argparse
import json
import shutil
import subprocess
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from disaster_driver import seed as seeds
from disaster_driver.network import IN_OWN_NETWORK, Network
from disaster_driver.oracle import Failed, Fault, Finding
from local_federation import ROOT, Federation, Programs, RunError
from local_federation.signals import ignore_signals, interrupt_on_signals


def play_here(seed: int, options: argparse.Namespace) -> None:
    """Plays one seed in this process, and leaves its result in its folder."""
    folder = options.logs / str(seed)
    network = Network()
    findings: tuple[Finding, ...] = ()
    with Federation(Programs.from_environment()) as federation:
        scene = seeds.prepare(federation, seed, network, gives_evidence=not options.without_evidence)
        try:
            seeds.play(scene, seed)
        except Failed as failure:
            findings = failure.findings
        except RunError as error:
            findings = (Finding(Fault.DEAD_END, str(error)),)
        finally:
            ignore_signals()
        for finding in findings:
            scene.world.journal.note(str(finding))
        for log in federation.directory.glob("nodes/*/log") if findings else ():
            shutil.copy(log, folder / f"{log.parent.name}.log")
    result = {"findings": list(map(str, findings)), "counts": scene.world.journal.counts}
    (folder / "result.json").write_text(json.dumps(result), encoding="utf-8")


class Supervisor:
    """Gives each seed a process and a network of its own."""

    def __init__(self, options: argparse.Namespace) -> None:
        self._options = options
        self._processes: list[subprocess.Popen[bytes]] = []

    def play_all(self) -> dict[int, Any]:
        numbers = range(self._options.first, self._options.first + self._options.seeds)
        with ThreadPoolExecutor(self._options.jobs) as pool:
            try:
                return dict(zip(numbers, pool.map(self._play, numbers), strict=True))
            finally:
                pool.shutdown(wait=False, cancel_futures=True)
                for process in self._processes:
                    process.terminate()

    def _play(self, seed: int) -> Any:
        folder = self._options.logs / str(seed)
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        began = time.monotonic()
        command = [*IN_OWN_NETWORK, sys.executable, "-m", "disaster_driver", *sys.argv[1:], "--here", str(seed)]
        with (folder / "journal.log").open("wb") as journal:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=journal, stderr=journal)
            self._processes.append(process)
            code = process.wait()
        result: Any = {"findings": [f"the driver has exited with {code}"], "counts": {}}
        if code == 0:
            result = json.loads((folder / "result.json").read_bytes())
        stories = " and ".join(name.removeprefix("story ") for name in result["counts"] if name.startswith("story "))
        lines = [
            f"seed {seed} {'FAILED' if result['findings'] else 'passed'} in {time.monotonic() - began:.0f} s: {stories}"
        ]
        if result["findings"]:
            lines += [*result["findings"], f"see {folder}; again: make disasters FIRST={seed} DISASTERS=1"]
        print("\n    ".join(line.replace("\n", "\n        ") for line in lines), flush=True)
        return result


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="disaster_driver",
        description="Plays random disasters against real nodes, and recovers with `claviger recover`. CLAVIGER_BIN "
        "names the folder with the programs (default: .build/debug).",
        epilog=__doc__,
    )
    parser.add_argument("--first", type=int, default=1, help="the first seed")
    parser.add_argument("--seeds", type=int, default=1, help="how many seeds to play")
    parser.add_argument("--jobs", type=int, default=1, help="how many seeds run at a time")
    parser.add_argument("--logs", type=Path, default=ROOT / ".build/disasters", help="gets a folder for each seed")
    parser.add_argument("--json", type=Path, help="gets the findings and the counts of each seed")
    parser.add_argument(
        "--without-evidence",
        action="store_true",
        help="keeps audit exports and former disks from `claviger recover`, so that seeds must fail",
    )
    parser.add_argument("--here", type=int, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if min(options.seeds, options.jobs) < 1:
        parser.error("--seeds and --jobs must be at least 1")
    return options


def main() -> int:
    options = parse_options()
    interrupt_on_signals()
    try:
        if options.here is not None:
            play_here(options.here, options)
            return 0
        Programs.from_environment()
        results = Supervisor(options).play_all()
    except RunError as error:
        print(f"disasters: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("disasters: interrupted. The nodes have ended and their files are removed.", file=sys.stderr)
        return 130
    if options.json:
        options.json.write_text(json.dumps(results), encoding="utf-8")
    counts = sum((Counter(result["counts"]) for result in results.values()), Counter[str]())
    print(", ".join(f"{count} {event}" for event, count in sorted(counts.items())))
    failed = sum(bool(result["findings"]) for result in results.values())
    print(f"{len(results)} seeds, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
