"""Reads the daemon's `.env.local`."""

from __future__ import annotations

import os

COORDINATOR_VARIABLE = "RINGRIFT_IS_COORDINATOR"
ENV_FILE_BYTES = 1 << 16


def with_env_file(environment: dict[str, str], folder: str) -> dict[str, str]:
    """Adds `.env.local` as the daemon does: the first value counts, and nothing is overridden."""
    try:
        handle = os.open(folder + "/.env.local", os.O_RDONLY | os.O_NONBLOCK)
        try:
            text = os.read(handle, ENV_FILE_BYTES).decode("utf-8", "replace")
        finally:
            os.close(handle)
    except OSError:
        return environment
    merged = dict(environment)
    for line in text.splitlines():
        name, separator, value = line.partition("=")
        if separator and name.strip() != COORDINATOR_VARIABLE:
            merged.setdefault(name.strip(), value.strip().strip('"').strip("'"))
    return merged
