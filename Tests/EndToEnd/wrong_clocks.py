"""Starts a node whose date is wrong."""

from local_federation import Federation
from local_federation.waiting import PATIENCE_SECONDS

CLOCK_AHEAD = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <time.h>
int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = ((int (*)(clockid_t, struct timespec *))dlsym(RTLD_NEXT, "clock_gettime"))(clock, time);
    if (!result && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) time->tv_sec += 200 * 86400L;
    return result;
}
"""


def start_with_clock_ahead(federation: Federation, node: str) -> None:
    """Restarts the node with a date that is 200 days ahead."""
    federation.run("cc", "-shared", "-fPIC", "-o", "ahead.so", "-x", "c", "-", "-ldl", stdin=CLOCK_AHEAD.encode())
    daemon = federation.folder / "ahead"
    daemon.write_text(f'#!/bin/sh\nLD_PRELOAD={federation.folder}/ahead.so exec clavigerd "$@"\n')
    daemon.chmod(0o755)
    federation.kill(node)
    federation.claviger("local", "start", node, "--daemon", str(daemon), "--timeout", str(PATIENCE_SECONDS))
