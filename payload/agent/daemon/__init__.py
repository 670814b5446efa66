"""Checks the running daemon's health, and works around its faults."""
