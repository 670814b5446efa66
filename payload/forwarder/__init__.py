"""Carries the daemon's connections over the best path. main.py starts it."""
