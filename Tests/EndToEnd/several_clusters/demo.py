"""Runs the demo. Exit codes: 0 every claim holds; 1 a claim or a program failed; 2 wrong usage; 130 interrupted."""

import argparse
import base64
import sys
import time

from cluster_administrator import Administrator, obstacle_for
from cluster_callers import load
from four_clusters import GUIDE, NODES, PLANS, FourClusters

from kubernetes_demo.narrator import Narrator
from local_clusters import Site
from local_federation import Programs, RunError
from local_federation.signals import ignore_signals, interrupt_on_signals

OUTAGE_SECONDS = 30


def install(four: FourClusters, narrator: Narrator) -> None:
    narrator.chapter(f"Three clusters boot. The commands are those of docs/{GUIDE}.")
    four.describe_federation()
    narrator.chapter("The signer gets a namespace of its own.")
    four.install_signer()
    narrator.chapter("Each cluster gets one node, which enrolls with the token of its service account.")
    four.install_nodes()
    clouds = {node["cloud"] for node in four.administrator.json("federation", "status")["nodes"]}
    narrator.claim("One federation has a node in each of aws, gcp and azure.", holds=clouds == set(NODES))

    narrator.chapter("A fourth cluster boots. Its plugin enrolls with the machine's certificate of etcd.")
    four.start_shop()
    four.secrets.store_and_read()
    [(name, password)] = four.secrets.stored.items()
    stored = four.stored_in_etcd(name)
    is_encrypted = b"k8s:enc:kms:v2:" in stored and base64.b64decode(password) not in stored
    narrator.claim("Its etcd has only the ciphertext of a Secret.", holds=is_encrypted)


def lose_a_cloud(four: FourClusters, narrator: Narrator) -> None:
    narrator.chapter("aws loses power, with its node and the signer, while the fourth cluster stores Secrets.")
    aws = four.clouds["aws"]
    with load({"Secrets": four.secrets.store_and_read, "Readiness": four.secrets.check_readiness}) as tallies:
        aws.power_off()
        time.sleep(OUTAGE_SECONDS)
    for name, tally in tallies.items():
        narrator.claim(f"{name}: {tally}.", holds=tally.is_flawless)
    four.restart_api_server()
    four.wait_until_secrets_are_readable()
    narrator.claim(f"A restarted API server reads all {len(four.secrets.stored)} Secrets without aws.", holds=True)
    aws.power_on()
    four.administrator.wait_until_whole()
    narrator.claim("With the power, the node returns by itself.", holds=True)


def lose_everything(four: FourClusters, narrator: Narrator) -> None:
    narrator.chapter("All four clusters lose power, and boot again.")
    four.cut_all_power()
    four.wait_until_secrets_are_readable()
    four.administrator.wait_until_whole()
    narrator.claim("All nodes and all Secrets are back, without a command.", holds=True)


def replace_a_machine(four: FourClusters, narrator: Narrator) -> None:
    narrator.chapter("A blank machine replaces the control plane of the fourth cluster.")
    four.shop.replace_control_plane()
    four.wait_until_secrets_are_readable()
    name = four.plugin_name()
    narrator.claim(
        f"It has enrolled as {name}, and reads all Secrets.", holds=name.endswith(four.shop.control_plane.name)
    )


def play(programs: Programs) -> bool:
    """Returns whether every claim holds."""
    if reason := obstacle_for(programs):
        raise RunError(f"{reason}.")
    narrator = Narrator()
    with Site(PLANS, programs=programs.folder) as site, Administrator(site, programs) as administrator:
        try:
            four = FourClusters(administrator)
            for chapter in (install, lose_a_cloud, lose_everything, replace_a_machine):
                chapter(four, narrator)
        except (RunError, AssertionError) as error:
            narrator.claim(f"The demo cannot go on. {error}", holds=False)
        finally:
            ignore_signals()
        if not narrator.all_hold:
            print(site.logs(lines=15), file=sys.stderr)
    narrator.conclude()
    return narrator.all_hold


def main() -> int:
    argparse.ArgumentParser(
        prog="demo-clusters",
        description="Installs one federation in three real Kubernetes clusters, encrypts the Secrets of a fourth, and "
        "cuts their power. It requires root. CLAVIGER_BIN names the folder with the optimized programs.",
        epilog=__doc__,
    ).parse_args()
    interrupt_on_signals()
    try:
        return 0 if play(Programs.from_environment()) else 1
    except RunError as error:
        print(f"demo-clusters: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("demo-clusters: interrupted. Its processes have ended and its files are removed.", file=sys.stderr)
        return 130


if __name__ == "__main__":
    sys.exit(main())
