"""Runs git in a checkout. It knows nothing of releases."""
