"""Admits machines that join the fleet by themselves."""
