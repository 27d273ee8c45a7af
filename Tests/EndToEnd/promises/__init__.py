"""Checks that today's command line keeps what each release promised. docs/design/compatibility.md explains how."""
