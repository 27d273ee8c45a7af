"""Runs real Kubernetes clusters in namespaces of this machine, for end-to-end tests and demos. It requires root."""

from local_clusters.cluster import Cluster
from local_clusters.host import obstacle
from local_clusters.images import BUSYBOX
from local_clusters.layout import ClusterPlan
from local_clusters.machine import Machine
from local_clusters.site import Site

__all__ = ["BUSYBOX", "Cluster", "ClusterPlan", "Machine", "Site", "obstacle"]
