"""Handles claims and results of jobs, on their way between a worker and the leader."""
