"""Plays a fixed script of calls against a local federation, so that two builds can be compared by what they answer."""
