"""Manages the checkout of the daemon's repository."""
