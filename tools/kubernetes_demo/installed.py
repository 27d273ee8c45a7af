"""Finds kube-apiserver and etcd."""

import shutil

from local_federation import ROOT, RunError


def find_program(name: str) -> str:
    """Prefers the pinned program of tools/install-kubernetes to one on PATH."""
    path = shutil.which(name, path=ROOT / ".build/kubernetes/bin") or shutil.which(name)
    if path is None:
        raise RunError(f"{name} is neither in .build/kubernetes/bin nor on PATH. Run tools/install-kubernetes.")
    return path
