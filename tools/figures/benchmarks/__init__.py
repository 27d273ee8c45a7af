"""The commands and the passages of each benchmark, by topic."""
