"""Connections, and HTTP, WebSocket and TLS on them."""
