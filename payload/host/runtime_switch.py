"""Switches to the venv that `prepare` has built, and back if the daemon fails on it."""

from __future__ import annotations

import os

import files
import runtime
from paths import NEXT_VENV, PREVIOUS_VENV, VENV, VENV_RECORD

DISCARDED = VENV + ".discarded"
AT_FDCWD = -100
RENAME_EXCHANGE = 2


def exchange(first: str, second: str) -> None:
    """Swaps two folders; atomically where the system can, so that a start always finds a venv."""
    try:
        import ctypes

        renameat2 = ctypes.CDLL(None).renameat2
        if renameat2(AT_FDCWD, first.encode(), AT_FDCWD, second.encode(), RENAME_EXCHANGE) == 0:
            return
    except (AttributeError, ImportError, OSError):
        pass
    import shutil

    aside = first + ".aside"
    files.remove_tree(aside)
    # overlayfs cannot rename a folder of the image; `move` then copies it.
    shutil.move(first, aside)
    os.rename(second, first)
    os.rename(aside, second)


def swap() -> tuple[str, str]:
    before, after = runtime.load(VENV), runtime.load(PREVIOUS_VENV)
    runtime.save(VENV, before)
    exchange(VENV, PREVIOUS_VENV)
    runtime.save(VENV, after)
    return f"on {before['base'].get('path')}", f"on {after['base'].get('path')}"


def is_pending() -> bool:
    """The record is written last, so a venv that has one is complete."""
    return os.path.exists(NEXT_VENV + VENV_RECORD)


def is_unconfirmed() -> bool:
    """True from a switch until the daemon is healthy, also after an interrupted run."""
    return os.path.isdir(PREVIOUS_VENV)


def switch() -> tuple[str, str]:
    files.remove_tree(PREVIOUS_VENV)
    os.rename(NEXT_VENV, PREVIOUS_VENV)
    return swap()


def confirm() -> None:
    if is_unconfirmed():
        # Renamed first, so that a rollback never finds half of it.
        files.remove_tree(DISCARDED)
        os.rename(PREVIOUS_VENV, DISCARDED)
        files.remove_tree(DISCARDED)


def switch_back() -> tuple[str, str]:
    result = swap()
    confirm()
    return result


def discard() -> None:
    """Removes a venv that was built and is not in use."""
    files.remove_tree(NEXT_VENV + VENV_RECORD)
    files.remove_tree(NEXT_VENV)
