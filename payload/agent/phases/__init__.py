"""What the controller can ask the agent to do."""
