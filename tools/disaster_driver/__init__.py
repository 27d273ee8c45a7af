"""Plays seeded disasters against real nodes, recovers with `claviger recover` alone, and judges what is left."""
