"""The host itself: files, users, programs and system packages."""
