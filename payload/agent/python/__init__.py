"""Manages the daemon's venv and its packages."""
