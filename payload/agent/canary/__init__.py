"""Checks whether the work goes on with a new release, on the host that tries it first."""
