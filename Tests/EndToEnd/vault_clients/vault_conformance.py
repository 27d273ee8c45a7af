"""Runs an independent conformance suite for Vault's API, which is not part of the project."""

import subprocess
import sys
from pathlib import Path

from vault_site import ADMINISTRATOR, BAO, Caller

from local_federation import ROOT
from local_federation.federation import TRUST_DOMAIN

SUITE = ROOT.parent / "shared/judges/vault/judge.py"
PROVISION = Path(__file__).with_name("provision.py")
NOT_OFFERED = [
    "transit.type_aes128_gcm96",
    "transit.type_chacha20_poly1305",
    "transit.convergent",
    "transit.key_version",
    "transit.type_rsa_2048",
    "transit.type_rsa_3072",
    "transit.type_rsa_4096",
]


def run_suite(caller: Caller, *options: str) -> str:
    """Runs the suite with the token of a tenant's administrator, and returns its output without the passed checks."""
    site = caller.site
    # The suite's token stands for a root token, which may revoke every other one.
    caller.allow(["manageCredentials"])
    command = [sys.executable, str(SUITE), f"--addr={caller.url}", f"--second-addr={site.url('eu-north')}"]
    command += [f"--ca={site.authority}", f"--vault-bin={BAO}", f"--skip={','.join(NOT_OFFERED)}"]
    command += [f"--provision={sys.executable} {PROVISION} {caller.scope} {ADMINISTRATOR}", *options]
    done = subprocess.run(command, cwd=site.folder, env=caller.variables(), capture_output=True, text=True, check=False)
    lines = (done.stdout + done.stderr).splitlines()
    return "\n".join(line for line in lines if not line.startswith("PASS"))


def certificate_options(caller: Caller) -> list[str]:
    """Returns the options for the checks of logins by certificate."""
    identity = caller.site.folder / "identity-suite"
    caller.site.claviger(f"ca issue --ca .local/ca --uri spiffe://{TRUST_DOMAIN}/workload/suite --out {identity}")
    return [f"--cert={identity / 'cert.pem'}", f"--cert-key={identity / 'key.pem'}"]
