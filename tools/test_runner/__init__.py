"""Runs all tests in stages and gives one account of them."""
