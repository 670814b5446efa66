"""Smoke-tests new start scripts, programs and guards before they replace the working ones."""
