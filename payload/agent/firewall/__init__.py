"""Restricts access to the daemon's ports."""
