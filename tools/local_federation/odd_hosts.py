"""Runs a node as if its machine had another date, or an address of its own."""

from local_federation.federation import Federation

_LIBRARY = r"""
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <stdlib.h>
#include <time.h>

static int (*real_clock_gettime)(clockid_t, struct timespec *);
static long offset;

int clock_gettime(clockid_t clock, struct timespec *time) {
    if (!real_clock_gettime) {
        offset = atol(getenv("CLOCK_OFFSET"));
        real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
    }
    int result = real_clock_gettime(clock, time);
    if (!result && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) time->tv_sec += offset;
    return result;
}

int connect(int socket, const struct sockaddr *to, socklen_t size) {
    struct sockaddr_in from = {.sin_family = AF_INET, .sin_addr.s_addr = inet_addr(getenv("SOURCE_ADDRESS"))};
    if (to->sa_family == AF_INET) bind(socket, (struct sockaddr *)&from, sizeof from);
    return ((int (*)(int, const struct sockaddr *, socklen_t))dlsym(RTLD_NEXT, "connect"))(socket, to, size);
}
"""
_DAEMON = """#!/bin/sh
for word; do [ "$last" = --node ] && . '{folder}/'"$word"; last=$word; done
LD_PRELOAD='{folder}/odd.so' exec "$PROGRAM" "$@"
"""


class OddHosts:
    """Give `daemon` to `claviger local` as `--daemon`. A node takes the last description that it has at its start."""

    def __init__(self, federation: Federation) -> None:
        self._folder = federation.folder / "hosts"
        self._folder.mkdir(exist_ok=True)
        self.daemon = self._folder / "daemon"
        self.daemon.write_text(_DAEMON.format(folder=self._folder), encoding="utf-8")
        self.daemon.chmod(0o755)
        library = str(self._folder / "odd.so")
        federation.run("cc", "-shared", "-fPIC", "-o", library, "-x", "c", "-", "-ldl", stdin=_LIBRARY.encode())

    def describe(
        self, node: str, *, clock_offset: int = 0, source_address: str = "127.0.0.1", program: str = "clavigerd"
    ) -> None:
        """The offset is in seconds. The node's connections come from the source address."""
        settings = f"export CLOCK_OFFSET={clock_offset} SOURCE_ADDRESS={source_address}\nPROGRAM='{program}'\n"
        (self._folder / node).write_text(settings, encoding="utf-8")
