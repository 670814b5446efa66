"""Implements connections, and HTTP, WebSocket and TLS on them."""
