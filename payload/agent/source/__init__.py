"""The checkout of the daemon's repository."""
