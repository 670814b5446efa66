"""The daemon's venv and its packages."""
