"""Counts the instructions and allocations that a node spends on a call. `make bench-costs` runs it."""
