"""Ports, the firewall, the tailnet and proxies."""
