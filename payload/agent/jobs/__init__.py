"""Finds the jobs that run on this host, and keeps restarts from ending them."""
