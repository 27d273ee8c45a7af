"""Where tools/install-cluster puts the programs of the machines."""

import os
import platform

from local_federation import ROOT

FOLDER = (ROOT / ".build/cluster").resolve()
# The installer writes this file last.
RECEIPT = FOLDER / "installed"
BUSYBOX_PROGRAM = FOLDER / "debian/bin/busybox"
NETWORK_PLUGINS = FOLDER / "debian/usr/lib/cni"
# kubeadm would ask the internet for a version unless it is given one.
KUBERNETES_VERSION = "v1.34.3"

_PROGRAMS = (FOLDER / "conda/bin", FOLDER / "debian/usr/bin", FOLDER / "debian/usr/sbin")
_LIBRARIES = FOLDER / f"debian/usr/lib/{platform.machine()}-linux-gnu"
SYSTEM_PATH = "/usr/sbin:/usr/bin:/sbin:/bin"


def environment() -> dict[str, str]:
    """Returns an environment with these programs and the system's. It has nothing of the user's, such as a proxy."""
    return {
        "PATH": os.pathsep.join([*map(str, _PROGRAMS), SYSTEM_PATH]),
        "LANG": "C.UTF-8",
        # The unpacked iptables finds its libraries and extensions by these two.
        "LD_LIBRARY_PATH": str(_LIBRARIES),
        "XTABLES_LIBDIR": str(_LIBRARIES / "xtables"),
    }
