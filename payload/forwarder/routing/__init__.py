"""The paths to each peer, the choice among them, and requests in both directions."""
