"""Runs the benchmarks, and rewrites their figures in the manual."""
