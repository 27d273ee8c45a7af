"""How the files of callgrind become counts, and how those are judged."""

import pytest

from call_costs.limits import LIMITS, is_within_limit
from call_costs.profile import Cost, cost_per_item
from local_federation import RunError

PROFILE = """events: Ir
fn=swift_slowAlloc
0 10
cfn=malloc
calls=6 0
0 300
cfn=free
calls=50 0
0 90
fn=realloc
cfn=malloc
calls=2 0
0 100
fn=grow'2
cfn=realloc@@GLIBC_2.2.5
calls=4 0
0 500
totals: 1000
"""


def test_threads_are_added_and_an_allocation_counts_once():
    assert cost_per_item([PROFILE, "fn=main\ntotals: 200\n"], items=2) == Cost(instructions=600, allocations=5)


def test_a_file_that_was_cut_is_refused():
    with pytest.raises(RunError, match="no totals"):
        cost_per_item([PROFILE.partition("totals")[0]], items=1)


def test_each_count_has_its_limit_and_none_may_be_zero():
    limit = LIMITS["Encrypt"]
    assert is_within_limit("Encrypt", limit)
    assert not is_within_limit("Encrypt", Cost(limit.instructions + 1, limit.allocations))
    assert not is_within_limit("Encrypt", Cost(limit.instructions, limit.allocations + 1))
    assert not is_within_limit("Encrypt", Cost(limit.instructions, 0))
