"""Chooses among the paths to each peer, and routes requests in both directions."""
