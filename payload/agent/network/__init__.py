"""Finds listening ports and proxies, and asks local services over HTTP."""
