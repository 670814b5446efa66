"""Manages the host itself: files, users, programs and system packages."""
