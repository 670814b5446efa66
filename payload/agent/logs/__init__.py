"""Finds the errors that a release has brought into the daemon's log."""
