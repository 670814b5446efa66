"""Switches the host to another release, and undoes a switch that fails."""
