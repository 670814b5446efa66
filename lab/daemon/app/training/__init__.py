"""The part of the stand-in that judges models."""
