"""Measures how much a file holds. A database that has lost rows in place keeps its length."""

from __future__ import annotations

import contextlib
import os
from urllib.parse import quote

from copies.copy_landing import is_database
from copies.standby_retention import Holding, may_go
from forwarder.transfers.transfer_listing import log_of


def holding_of(path: str) -> Holding:
    """Measures a file. Tables that cannot be read hold nothing."""
    if not is_database(path):
        return Holding(os.path.getsize(path))
    import sqlite3

    size, rows = 0, {}
    # `immutable` makes no log beside the file, but would not read one either.
    mode = "mode=ro" if log_of(os.path.realpath(path)) else "immutable=1"
    uri = f"file:{quote(os.fsencode(path))}?{mode}"
    tables = "SELECT name FROM sqlite_master WHERE type = 'table'"
    with contextlib.suppress(sqlite3.Error), contextlib.closing(
        sqlite3.connect(uri, uri=True)
    ) as database:

        def ask(query: str) -> int:
            return int(database.execute(query).fetchone()[0])

        size = (ask("PRAGMA page_count") - ask("PRAGMA freelist_count")) * ask("PRAGMA page_size")
        for name in [name.replace('"', '""') for (name,) in database.execute(tables)]:
            with contextlib.suppress(sqlite3.Error):
                rows[name] = ask(f'SELECT count(*) FROM "{name}"')
    records = [count for name, count in rows.items() if name == "games" or name.endswith("ratings")]
    return Holding(size, sum(rows.values()), sum(records))


def may_replace(old: str, new: str | None) -> bool:
    """Asks `may_go` whether the file `new`, which may be missing, counts as a copy of `old`."""
    successor = holding_of(new) if new and os.path.isfile(new) else None
    return may_go(holding_of(old), successor=successor)
