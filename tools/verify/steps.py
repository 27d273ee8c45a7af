"""The steps of a proof, in their order. Another judge is one more entry, with a check like those in `checks`."""

from functools import partial

from verify import chaos, checks
from verify.mutants import seeded_bugs
from verify.packages import packages
from verify.sources import Scope
from verify.step import Step

CODE = Scope.CODE
# These steps read Markdown pages, so an edit of a page repeats them.
PAGES_TOO = Scope.EVERYTHING

_CLIENTS = ("deps-interop",)
_RELEASES = ("deps-interop", "released")
_KEY_SERVICES = (*_RELEASES, "deps-key-services")
_CHAOS = ("deps-chaos", "released")
# The short set has no time left for these.
_CLOUD_SCENARIOS = partial(chaos.play_named, names=("cloud-loss", "kms-away", "audit-rpo", "drill-hard"))
_NON_VOTER_SCENARIOS = partial(chaos.play_named, names=("non-voters-lost",))
_CACHE_SCENARIOS = partial(chaos.play_named, names=("cache-churn",))
_PARTNER_SCENARIOS = partial(chaos.play_named, names=("partner-destruction", "partner-cut"))

BUILD_STEP = Step("build", checks.build, CODE, limit_minutes=240)

STEPS: tuple[Step, ...] = (
    BUILD_STEP,
    Step("closures", checks.closures, CODE),
    Step("units", partial(checks.tests, stage="units"), PAGES_TOO, needs=_CLIENTS),
    Step("computing", partial(checks.tests, stage="computing"), CODE),
    Step("computing-long", partial(checks.tests, stage="computing-long"), CODE),
    Step("timed", partial(checks.tests, stage="timed"), PAGES_TOO, needs=_CLIENTS),
    Step("spawning", partial(checks.tests, stage="spawning"), CODE, needs=_RELEASES),
    Step("integration", partial(checks.tests, stage="integration"), PAGES_TOO, needs=_RELEASES),
    Step("integration-long", partial(checks.tests, stage="integration-long"), PAGES_TOO, needs=_RELEASES),
    Step("pytest", partial(checks.tests, stage="pytest"), PAGES_TOO, needs=_RELEASES),
    Step("pytest-long", partial(checks.tests, stage="pytest-long"), PAGES_TOO, needs=_KEY_SERVICES),
    Step("aws-clients", partial(checks.tests, stage="aws-clients"), PAGES_TOO, needs=("deps-aws",)),
    Step("vault-clients", partial(checks.tests, stage="vault-clients"), PAGES_TOO, needs=("deps-vault",)),
    Step("kubernetes", partial(checks.tests, stage="kubernetes"), PAGES_TOO, needs=("deps-kubernetes",)),
    Step("pkcs11-clients", partial(checks.tests, stage="pkcs11-clients"), PAGES_TOO, needs=("deps-pkcs11",)),
    Step("kmip-clients", partial(checks.tests, stage="kmip-clients"), PAGES_TOO, needs=("deps-kmip",)),
    Step("databases", partial(checks.tests, stage="databases"), PAGES_TOO, needs=("deps-databases",)),
    Step("bench-leases", checks.lease_ends, PAGES_TOO, limit_minutes=20, needs=("deps-databases",)),
    Step("bench-costs", checks.call_costs, CODE, limit_minutes=20, needs=("deps-costs",)),
    Step("bench-audit", checks.audit_search, CODE, limit_minutes=20),
    Step("bench-balance", checks.balance, CODE, limit_minutes=20),
    Step("bench-cache", checks.cache, CODE, limit_minutes=20),
    Step("seeds", partial(checks.new_seeds, count=500), CODE),
    Step("chaos-short", partial(chaos.play, set_name="short"), CODE, limit_minutes=20, needs=_CHAOS, parts="chaos "),
    Step("chaos-clouds", _CLOUD_SCENARIOS, CODE, limit_minutes=20, needs=_CHAOS, parts="chaos "),
    Step("chaos-non-voters", _NON_VOTER_SCENARIOS, CODE, limit_minutes=20, needs=_CHAOS, parts="chaos "),
    Step("chaos-caches", _CACHE_SCENARIOS, CODE, limit_minutes=20, needs=_CHAOS, parts="chaos "),
    Step("chaos-partners", _PARTNER_SCENARIOS, CODE, limit_minutes=20, needs=_CHAOS, parts="chaos "),
    Step("packages", packages, PAGES_TOO),
)

# `make verify-all` adds these.
LONG_STEPS: tuple[Step, ...] = (
    Step("seeds-2000", partial(checks.fixed_seeds, count=2000), CODE, limit_minutes=180),
    Step("chaos-full", partial(chaos.play, set_name="full"), CODE, limit_minutes=20, needs=_CHAOS, parts="chaos "),
    Step("mutants", seeded_bugs, CODE, limit_minutes=240, parts="mutants "),
    Step("fuzz", partial(checks.fuzzing, seconds=10), CODE, limit_minutes=240),
    Step("install", checks.installation, PAGES_TOO),
)

ALL_STEPS = STEPS + LONG_STEPS
