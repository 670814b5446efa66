"""Decides who a peer is, and what it may ask."""
