"""Adds and removes our marked blocks in a container's start script, and preserves the rest."""

from __future__ import annotations

import os

from agent import state
from agent.journal import Failed
from agent.system import files, foreign_files

SHELLS = ("sh", "bash", "dash", "ash", "ksh", "zsh")
NEW_SCRIPT = "#!/bin/sh\n"
OPENING, CLOSING = "# >>> ringrift-p2p", "# <<< ringrift-p2p"


def is_shell(text: str) -> bool:
    """Tells whether a text is a shell script. Our blocks would break any other kind of file."""
    if "\0" in text[:1024]:
        return False
    words = text.partition("\n")[0][2:].split()
    return not text.startswith("#!") or any(os.path.basename(word) in SHELLS for word in words)


def can_take_block(path: str) -> bool:
    return os.path.isfile(path) and is_shell(foreign_files.read(path))


def without_block(text: str, block: str) -> str:
    """Removes everything from the block's opening marker through its closing marker."""
    lines = block.splitlines()
    head, found, rest = text.partition(lines[0] + "\n")
    _, closed, tail = rest.partition(lines[-1])
    if not found or not closed:
        return text
    # A script without a final newline has none after the block either.
    return head + tail[1:] if tail.startswith("\n") else head[:-1] + tail


def with_block(text: str, block: str) -> str:
    """Inserts the block at the top, after any shebang, as a script may never reach its end."""
    text = without_block(text, block)
    if not text.startswith("#!"):
        return block + text
    first, newline, rest = text.partition("\n")
    return f"{first}\n{block[:-1]}{newline}{rest}"


def reaches(text: str, block: str) -> bool:
    """Tells whether the script has the block, preceded only by comments and our other blocks."""
    head, found, _ = (text + "\n").partition(block)
    in_block = False
    for line in head.split("\n") if found else []:
        in_block = line.startswith(OPENING) or (in_block and not line.startswith(CLOSING))
        if not in_block and line.strip()[:1] not in ("", "#"):
            return False
    return bool(found)


def has_block(path: str, block: str) -> bool:
    return reaches(foreign_files.read(path), block)


def add(path: str, block: str) -> None:
    """Adds the block to a script, and creates the script if it is missing."""
    if not os.path.lexists(path):
        files.put(path, with_block(NEW_SCRIPT, block), "0755")
        return
    if not os.path.exists(path):
        raise Failed(f"{path} is a link to {os.readlink(path)}, which is missing; make that file")
    foreign_files.edit(path, lambda text: text if reaches(text, block) else with_block(text, block))


def remove(path: str, block: str) -> bool:
    """Removes the block, and also the script if we created it and nobody has added to it."""
    is_changed = foreign_files.edit(path, lambda text: without_block(text, block))
    saved, text = state.load(), foreign_files.read(path)
    if path in saved["originals"] and OPENING not in text:
        if text == NEW_SCRIPT and not os.path.islink(path):
            files.put_back(path)
        else:
            del saved["originals"][path]
            state.save(saved)
    return is_changed
