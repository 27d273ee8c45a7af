"""Looks for faults that no check of a commit is sure to meet, for as long as there is time."""
