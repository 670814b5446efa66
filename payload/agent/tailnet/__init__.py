"""Inspects this host's tailscaled, and logs it out."""
