"""Exits with 1 and the reason if this host cannot run clusters. It installs nothing."""

import sys

from local_clusters.host import obstacle_of, this_host

if __name__ == "__main__":
    reason = obstacle_of(this_host())
    sys.exit(f"This host cannot run clusters: {reason}." if reason else 0)
