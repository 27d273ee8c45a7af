"""The fakes of key services suit the libraries of their providers, and no test reaches another address."""

import json
import subprocess
from pathlib import Path

import pytest
from key_services.bench import HELPERS, kinds, require

from local_federation import ROOT, RunError
from local_federation.sealed_node import write_seals

pytest_plugins = ["key_services.fixtures"]

SDK_PYTHON = ROOT / ".build/cloud-python/bin/python"


@kinds("google", "azure")
def test_the_providers_own_library_accepts_the_fake(service) -> None:
    require(SDK_PYTHON)
    seal = json.dumps(service.seal("tokenFile"))
    subprocess.run([SDK_PYTHON, HELPERS / "sdk_calls.py", seal], env={}, check=True, timeout=180)
    assert {"wrap", "unwrap"} <= {request.operation for request in service.requests}


@kinds("azure")
@pytest.mark.parametrize("platform", ["appService", "arc"])
def test_microsofts_library_gets_the_token_of_a_managed_identity_from_the_fake(service, platform: str) -> None:
    require(SDK_PYTHON)
    seal = json.dumps(service.seal("instance", arcTokenDirectory=str(service.arc_folder)))
    subprocess.run([SDK_PYTHON, HELPERS / "sdk_calls.py", seal], env=service.move_to(platform), check=True, timeout=180)
    assert len(service.tokens) == 1


@kinds("google")
def test_no_test_can_leave_an_address_to_its_default(service, tmp_path: Path) -> None:
    for field in ("endpoint", "credentialsEndpoint"):
        with pytest.raises(RunError, match=field):
            write_seals(tmp_path / "seals.yaml", {"kms": service.seal(**{field: None})})
