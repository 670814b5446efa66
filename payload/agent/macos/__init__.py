"""Provides what the installer and the probe need on macOS in place of /proc and systemd."""

import os

IS_MAC = os.uname().sysname == "Darwin"
