"""Tracks who leads, and makes a replaced leader step down."""
