"""How far this host's copies are behind."""
