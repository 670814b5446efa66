"""Takes over from daemons and managers that were on the host before us."""
