"""What a call may cost. Lower a limit together with the change that saves the work."""

from call_costs.profile import Cost

# For each call, or for each item of a batch. Each limit is about 5 % above the count in docs/design/performance.md.
LIMITS = {
    "Encrypt": Cost(instructions=247_000, allocations=69),
    "Decrypt": Cost(instructions=233_000, allocations=69),
    "EncryptBatch": Cost(instructions=94_500, allocations=19),
    "DecryptBatch": Cost(instructions=81_000, allocations=15.7),
}


def is_within_limit(name: str, cost: Cost) -> bool:
    """A count of zero means that nothing was counted."""
    limit = LIMITS[name]
    return 0 < cost.instructions <= limit.instructions and 0 < cost.allocations <= limit.allocations
