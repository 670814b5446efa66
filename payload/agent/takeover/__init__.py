"""Daemons and managers that were on the host before us."""
