"""Measures how long an account and its sessions outlive the end of their lease. `make bench-leases` runs it.

It starts a federation with the programs in CLAVIGER_BIN, and exits with 1 if an account is gone too late.
"""

import argparse
import statistics
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from pathlib import Path

from aws_site import three_nodes
from database_servers import MariaDB, PostgreSQL
from database_site import Account, Shop
from vault_logins import child_of
from vault_site import Caller, VaultSite

from figures.verdict import Verdict, add_output_option, as_json, table_printer
from local_federation import Federation, Programs, RunError
from local_federation.signals import interrupt_on_signals
from local_federation.waiting import PATIENCE_SECONDS

BOUND_SECONDS = 5
RUNS = 5
# For so many seconds a lease or a token goes on that is to expire.
LAST_SECONDS = 2

# Makes a lease end, and returns the Unix time of that end.
Ending = Callable[[Caller, Account], float]


def expire_lease(holder: Caller, account: Account) -> float:
    lease = {"lease_id": account.lease}
    holder.post("sys/leases/renew", {**lease, "increment": LAST_SECONDS}).ok()
    return datetime.fromisoformat(holder.post("sys/leases/lookup", lease).data["expire_time"]).timestamp()


def revoke_lease(holder: Caller, account: Account) -> float:
    sent = time.time()
    answer = holder.post("sys/leases/revoke", {"lease_id": account.lease, "sync": False})
    if answer.status != 202:
        raise RunError(f"A revocation was answered with status {answer.status}.")
    return sent


def expire_token(holder: Caller, _: Account) -> float:
    holder.post("auth/token/renew-self", {"increment": LAST_SECONDS}).ok()
    return datetime.fromisoformat(holder.get("auth/token/lookup-self").data["expire_time"]).timestamp()


def revoke_token(holder: Caller, _: Account) -> float:
    sent = time.time()
    holder.post("auth/token/revoke-self").ok()
    return sent


ENDINGS: dict[str, Ending] = {
    "lease expires": expire_lease,
    "lease is revoked": revoke_lease,
    "token expires": expire_token,
    "token is revoked": revoke_token,
}


def measure(shop: Shop, ending: Ending) -> float:
    """Returns the seconds from the end of a lease until its account and a session with an open transaction are gone."""
    holder = child_of(shop.caller, ttl="1h")
    account = shop.lease("writer", holder)
    with shop.database.session(account.user, account.password, "BEGIN; INSERT INTO orders VALUES (8);"):
        end = ending(holder, account)
        while not shop.is_gone(account):
            if time.time() > end + PATIENCE_SECONDS:
                raise RunError(f"The account {account.user} is never removed.")
            time.sleep(0.05)
        return time.time() - end


def add_leases(shop: Shop, count: int) -> None:
    """Gives each lease a token of its own, because the leader checks each token in each round."""
    with ThreadPoolExecutor(max_workers=16) as pool:
        list(pool.map(lambda _: shop.lease("reader", child_of(shop.caller, ttl="1h")), range(count)))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--other-leases", type=int, default=0, help="leases of each database that run meanwhile")
    add_output_option(parser)
    options = parser.parse_args()
    say = table_printer(options.output)
    interrupt_on_signals()
    rows: list[dict[str, object]] = []
    delays: list[float] = []
    with Federation(Programs.from_environment()) as federation, tempfile.TemporaryDirectory() as folder:
        version = federation.run("clavigerd", "--version").text.strip()
        if "unoptimized" in version:
            raise RunError("These programs are unoptimized. Run `make bench-leases`, which builds the optimized ones.")
        federation.up(three_nodes(Path(folder)))
        site = VaultSite(federation)
        say(f"{version}\n{'':<30}{'median, s':>12}{'worst, s':>12}")
        for engine in (PostgreSQL, MariaDB):
            with engine() as database, Shop(site, database) as shop:
                shop.program().start()
                add_leases(shop, options.other_leases)
                for name, ending in ENDINGS.items():
                    runs = [measure(shop, ending) for _ in range(RUNS)]
                    say(f"{engine.engine:<12}{name:<18}{statistics.median(runs):>12.2f}{max(runs):>12.2f}")
                    rows.append({"engine": engine.engine, "ending": name, "seconds": runs})
                    delays += runs
    late = sum(delay > BOUND_SECONDS for delay in delays)
    verdict = Verdict(
        f"{len(delays)} accounts, {late} later than {BOUND_SECONDS} s, the last after {max(delays):.2f} s"
    )
    if late:
        verdict.missed_bounds.append(f"{late} accounts were removed later than after {BOUND_SECONDS} s")
    print(as_json(rows, verdict) if options.output == "json" else verdict.summary)
    return 0 if verdict.has_passed else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except RunError as error:
        sys.exit(f"bench-leases: {error}")
    except KeyboardInterrupt:
        sys.exit("bench-leases: interrupted")
