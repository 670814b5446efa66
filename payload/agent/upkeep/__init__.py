"""Repairs drift that needs no restart, and checks that the daemon could start again."""
