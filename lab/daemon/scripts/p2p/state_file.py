"""The node's database in p2p_state. A restart keeps a self-election, but begins with no peers."""

import json
import sqlite3
from contextlib import closing
from pathlib import Path

from scripts.p2p.members import Members


def check_writable(path: Path) -> None:
    """Raises PermissionError for another user's database, on which the real daemon fails to start."""
    if path.exists():
        path.open("r+b").close()


def was_forced(path: Path) -> bool:
    """Returns whether the node had elected itself when it last saved its state."""
    if not path.exists():
        return False
    try:
        with closing(sqlite3.connect(path)) as connection:
            return bool(connection.execute("PRAGMA user_version").fetchone()[0])
    except sqlite3.Error:
        # The real daemon also starts if it cannot load its state.
        return False


def save_state(path: Path, members: Members) -> None:
    """Writes the peers on record, and whether the node has elected itself."""
    path.parent.mkdir(parents=True, exist_ok=True)
    rows = [(key, json.dumps(i.to_json())) for key, i in list(members.peers.items())]
    connection = sqlite3.connect(path)
    try:
        with connection:
            connection.execute(
                "CREATE TABLE IF NOT EXISTS peers (id TEXT PRIMARY KEY, info TEXT)"
            )
            connection.executemany("INSERT OR REPLACE INTO peers VALUES (?, ?)", rows)
            connection.execute(f"PRAGMA user_version = {int(members.has_forced_itself())}")
    finally:
        connection.close()
