"""Installs the guards, which keep RingRift's scripts from doing harm."""
