"""Keeps files current by the rules of `p2p:copies`. copier.py starts it."""
