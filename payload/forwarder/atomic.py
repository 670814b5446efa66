"""
Replaces a program's own record in one step. Managed files go through the agent's files.write.
It is in this package because the forwarder imports no other.
"""

from __future__ import annotations

import json
import os


def write_json(path: str, value: object, mode: int = 0o666, durable: bool = False) -> None:
    """
    Replaces a JSON file, so that readers see the old or the new content, never a part. With
    `durable`, the content reaches the disk first. The umask applies to `mode`. Raises OSError.
    """
    # The name is unique, because two processes may write the same record.
    temporary = f"{path}.{os.urandom(4).hex()}.new"
    handle = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, mode)
    try:
        with open(handle, "w", encoding="ascii") as stream:
            stream.write(json.dumps(value))
            if durable:
                stream.flush()
                os.fsync(handle)
        os.replace(temporary, path)
    finally:
        if os.path.lexists(temporary):
            os.unlink(temporary)
