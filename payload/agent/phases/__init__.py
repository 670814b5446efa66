"""Implements the phases that the controller can ask the agent to run."""
