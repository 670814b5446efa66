"""Measures the leader's files, so that a plan can say how much a new standby will copy."""

from __future__ import annotations

import contextlib
import fnmatch
import glob
import os


def fact(service: str, files: list[list[str]], exclude: list[str]) -> list[int]:
    """Returns the bytes that each list of patterns matches below the daemon's folder."""
    return [total_size(service, patterns, exclude) for patterns in files]


def total_size(service: str, patterns: list[str], exclude: list[str]) -> int:
    root, total = glob.escape(service), 0
    for file in {one for each in patterns for one in glob.glob(f"{root}/{each}", recursive=True)}:
        # As in a rule for copies, a pattern without a slash applies to the file's name.
        path, name = os.path.relpath(file, service), os.path.basename(file)
        if not any(fnmatch.fnmatchcase(path if "/" in one else name, one) for one in exclude):
            with contextlib.suppress(OSError):
                total += os.path.getsize(file) if os.path.isfile(file) else 0
    return total
