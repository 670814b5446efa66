"""Finds out what kind of machine this is, and keeps its identity."""
