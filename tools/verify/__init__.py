"""Proves a commit on the optimized build, step by step, and remembers what passed."""
