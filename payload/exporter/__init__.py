"""Collects a host's metrics. exporter.py starts it."""
