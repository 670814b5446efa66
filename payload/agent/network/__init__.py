"""Manages ports, the firewall, the tailnet and proxies."""
