"""Kills a hung daemon. watchdog.py starts it."""
