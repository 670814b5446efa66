"""Replaces a program's own record in one step. Managed files go through files.write instead."""

from __future__ import annotations

import json
import os


def write_json(path: str, value: object, mode: int = 0o666) -> None:
    """Readers see the old or the new content, never a part. The umask applies to `mode`."""
    aside = path + ".new"
    handle = os.open(aside, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode)
    with open(handle, "w", encoding="ascii") as stream:
        stream.write(json.dumps(value))
    os.replace(aside, path)
