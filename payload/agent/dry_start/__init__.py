"""Tries the files that a host needs in order to start, before they replace those that work."""
