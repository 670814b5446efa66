"""Parses the files that a forwarder reads: its settings, the list of nodes, and secrets."""
