"""Fetches the wanted commit, and finds what stands in the way of checking it out."""
