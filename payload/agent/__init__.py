"""Runs the phases of a deployment on a host, and answers probes. boot.py starts it."""
