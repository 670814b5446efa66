"""The leader's queue of jobs."""
