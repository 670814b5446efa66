"""Who leads, and how a replaced leader steps down."""
