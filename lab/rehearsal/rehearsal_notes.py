"""What the rehearsal and the programs on one of its hosts tell each other, through two files."""

from __future__ import annotations

import hashlib
import json
import time
import zipfile
from pathlib import Path
from typing import Any

FOLDER = Path("/var/tmp/rehearsal")
# The rehearsal writes the round and the link whose turn it is. The programs append their notes.
TURN = FOLDER / "turn.json"
NOTES = FOLDER / "notes.jsonl"


def turn() -> dict[str, Any]:
    """Returns the rehearsal's instructions, which `Turn` of hosts.ts describes."""
    try:
        return dict(json.loads(TURN.read_text()))
    except (OSError, ValueError):
        return {}


def note(kind: str, **facts: object) -> None:
    """Records something that has happened on this host."""
    with NOTES.open("a") as stream:
        stream.write(json.dumps({"kind": kind, "round": turn().get("round", 0), **facts}) + "\n")


def notes() -> list[dict[str, Any]]:
    """Returns all notes of this host, without one that is still being written."""
    lines = NOTES.read_text().split("\n")[:-1] if NOTES.exists() else []
    return [json.loads(line) for line in lines]


def has_noted(kind: str) -> bool:
    """Returns whether this round has a note of that kind."""
    this_round = turn().get("round")
    return any(one["kind"] == kind and one["round"] == this_round for one in notes())


def wait_for(link: str) -> None:
    """Returns when it is this link's turn."""
    while turn().get("link") != link:
        time.sleep(2)


def checksum(file: str | Path) -> str:
    """Returns a file's SHA-256."""
    return hashlib.sha256(Path(file).read_bytes()).hexdigest()


def unpacked_size(file: str | Path) -> int:
    """Returns the bytes in a training file, which grow with its games; 0 unless it is whole."""
    try:
        with zipfile.ZipFile(file) as archive:
            return sum(member.file_size for member in archive.infolist())
    except (OSError, zipfile.BadZipFile):
        return 0
