"""Carries streams over a relay: another forwarder, or a broker."""
