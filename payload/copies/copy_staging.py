"""
Provides a hidden folder for a file that is not whole yet. No name in it has an extension, so no
pattern of the daemon matches one. A locked note in the state folder lets a later process remove the
folder of one that was killed.
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import shutil
from typing import Iterator

PREFIX, NOTE = ".p2p-copy-", "staged-"


@contextlib.contextmanager
def locked(path: str) -> Iterator[None]:
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "ab") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


@contextlib.contextmanager
def staging(state: str, parent: str) -> Iterator[str]:
    key = os.urandom(8).hex()
    folder, note_path = os.path.join(parent, PREFIX + key), os.path.join(state, NOTE + key)
    with contextlib.ExitStack() as cleanup:
        with locked(state + "/notes.lock"):
            note = cleanup.enter_context(open(note_path, "wb", buffering=0))
            fcntl.flock(note, fcntl.LOCK_EX)
        cleanup.callback(remove, note_path, folder)
        note.write(os.fsencode(parent))
        os.mkdir(folder, 0o700)
        yield folder


def sweep(state: str) -> None:
    """Removes the folders of processes that have ended."""
    with locked(state + "/notes.lock"):
        for name in os.listdir(state):
            path = os.path.join(state, name)
            if name.startswith(NOTE):
                with contextlib.suppress(OSError), open(path, "rb") as note:
                    fcntl.flock(note, fcntl.LOCK_EX | fcntl.LOCK_NB)
                    remove(path, os.path.join(os.fsdecode(note.read()), PREFIX + name[len(NOTE) :]))


def remove(note_path: str, folder: str) -> None:
    shutil.rmtree(folder, ignore_errors=True)
    if not os.path.lexists(folder):
        os.unlink(note_path)
