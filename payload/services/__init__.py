"""Runs one of the team's services. runner.py starts it."""
