"""Manages the daemon's releases: their content, the switch between them, and their health."""
