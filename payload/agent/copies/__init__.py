"""Reports on the copies of the fleet's data, and prepares the host for transfers."""
