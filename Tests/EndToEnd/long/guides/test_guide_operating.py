"""Plays the guides that install, check and change a federation. packaging/test-install plays the whole installation."""

import re

from page_blocks import steps
from page_reader import Reader

from local_federation import wait_for

# Every disk has as many bytes left as the file FREE_BYTES says, for as long as that file exists.
SMALL_DISK = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/statvfs.h>

static int shrunk(int result, struct statvfs *facts) {
    unsigned long bytes;
    FILE *file = result ? NULL : fopen(getenv("FREE_BYTES"), "r");
    if (!file) return result;
    if (fscanf(file, "%lu", &bytes) == 1) facts->f_bavail = facts->f_bfree = bytes / facts->f_frsize;
    fclose(file);
    return result;
}

int fstatvfs(int folder, struct statvfs *facts) {
    return shrunk(((int (*)(int, struct statvfs *))dlsym(RTLD_NEXT, "fstatvfs"))(folder, facts), facts);
}

int statvfs(const char *path, struct statvfs *facts) {
    return shrunk(((int (*)(const char *, struct statvfs *))dlsym(RTLD_NEXT, "statvfs"))(path, facts), facts);
}
"""


def reserve_ports_of_new_node(reader):
    reader.replacements |= {port: reader.federation.ports.reserve() for port in ("7107", "7207", "7307")}


def test_the_topology_of_the_installation_serves_its_key(start_federation, tmp_path):
    [writing] = steps("guides/operating.md", "2. Write the topology file")
    text = writing.commands.partition("\n")[2].removesuffix("END\n").replace("operator/ann", "operator/admin")
    local = "host: 127.0.0.1, peerPort: 1, apiPort: 2, metricsPort: 3"
    (tmp_path / "topology.yaml").write_text(re.sub(r"host: eu-\d, listen: 0.0.0.0", local, text))

    with Reader(start_federation(tmp_path / "topology.yaml")) as reader:
        reader.replacements["operator/ann"] = "operator/admin"
        reader.play("guides/operating.md", "5. Create a key")
        # The second block needs the signer's service.
        check, _ = steps("guides/operating.md", "Check the federation")
        reader.play_step(check, is_repeated=True)


def test_monitoring_and_health(reader):
    reader.play("guides/monitoring.md", repeating=["curl"])
    reader.play("guides/health.md", repeating=["doctor"])


def test_changing_nodes(reader):
    reserve_ports_of_new_node(reader)
    reader.play("guides/changing-nodes.md", repeating=["placement show"])


def test_changing_placements(reader):
    reader.play("guides/changing-placements.md")


def test_non_voters(reader):
    reserve_ports_of_new_node(reader)
    reader.play("guides/non-voters.md", repeating=["doctor", "placement show"])


def test_replacing_a_disk(reader):
    reader.play("guides/replacing-a-disk.md", repeating=["doctor"])


def test_a_lost_audit_log(reader):
    reader.play("guides/lost-audit-log.md", repeating=["doctor", "audit verify", "node rejoin", "attest-wipe"])

    def has_ended() -> bool:
        findings = reader.federation.json("doctor")["findings"]
        return all(row["severity"] == "ok" for row in findings if row["check"] in {"audit", "epoch"})

    wait_for("the findings end", has_ended)


def test_a_full_disk(reader):
    federation = reader.federation
    library, free, daemon = (federation.folder / name for name in ("small-disk.so", "free", "daemon"))
    federation.run("cc", "-shared", "-fPIC", "-o", str(library), "-x", "c", "-", "-ldl", stdin=SMALL_DISK.encode())
    daemon.write_text(f"#!/bin/sh\nFREE_BYTES='{free}' LD_PRELOAD='{library}' exec clavigerd \"$@\"\n")
    daemon.chmod(0o755)
    federation.kill("eu-north")
    federation.claviger("local", "start", "eu-north", "--daemon", str(daemon))

    reader.varying += [r"\d+ GiB", r"below \d+ MiB"]
    free.write_text(str(100 << 20))
    reader.play("guides/full-disk.md", "Find the disk", repeating=["curl"])
    free.unlink()
    reader.play("guides/full-disk.md", "Free space", repeating=["curl"])


def test_archiving_audit_files(reader):
    folder = reader.federation.directory / "nodes/eu-north/data/audit"
    # A first prune removes nothing, and closes the open files as the end of their day does.
    reader.run("claviger key create eu/acme/orders; claviger audit prune eu --older-than 0m")
    reader.run("claviger key rotate eu/acme/orders")
    wait_for("the node has begun a second file", lambda: len(list(folder.glob("audit-*.sqlite"))) == 2)
    reader.varying.append(r"(?<= )\d+(?=[ ,]|$)")

    reader.play("guides/archiving-audit-files.md")
