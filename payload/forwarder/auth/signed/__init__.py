"""Handles requests that are signed with the fleet's secret, for stacks without mutual TLS."""
