"""Serves other nodes' rsync calls."""
