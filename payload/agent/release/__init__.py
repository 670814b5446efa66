"""Stores the daemon's releases, their launcher, and the records of what has run here."""
