"""The parts of the stand-in for the training loop."""
