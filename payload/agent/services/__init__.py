"""Manages services under systemd or supervisord: the daemon, support services and the team's."""
