"""Finds closures in the Swift tests that the compiler confuses with each other.

A closure's symbol consists of its parent, its number in that parent, and its type. Inside a closure, Swift 6.3 can give
a closure in `#expect` or `#require` the number of a neighbour. If their types are equal too, it compiles only one of
them and calls that one in both places. It prints no warning, so a test can pass without making one of its calls.
"""
