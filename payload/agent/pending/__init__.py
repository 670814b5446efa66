"""Lets a deferred worker switch to a confirmed release by itself, once its job has ended."""
