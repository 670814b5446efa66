"""Puts the store's files in place. After a kill it is simply done again."""

from __future__ import annotations

import contextlib
import os
import shutil
import time

from copies.copy_host import Host
from copies.copy_rules import Problem, Standby
from copies.copy_staging import staging
from copies.open_files import is_open
from copies.standby_store import STORE, Store, count_rows, is_emptied, link_or_copy, sync
from forwarder.transfers.transfer_listing import COMPANIONS, Patterns

# For the processes that the daemon of a follower has left.
CLOSE_SECONDS = 20


class Restore:
    def __init__(self, host: Host, standby: Standby, store: Store, led: int) -> None:
        """`led`: the term of this host's own data; 0 if it has never led."""
        self._host, self._standby, self._store, self._led = host, standby, store, led
        self._service = host.access().service
        # Each attempt has a folder of its own, so that none overwrites what another has kept.
        moment = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        self.replaced = f"{STORE}/replaced/{moment}-{os.getpid()}"
        self.has_replaced = False

    def why_not(self) -> str | None:
        """A former leader keeps its own data if its successor has lost that."""
        lasting = Patterns(self._standby.lasting, [])
        for path, database in sorted(self._store.databases().items()):
            own = os.path.join(self._service, path)
            if self._led and lasting.matches(path):
                # A damaged one is not worth keeping.
                with contextlib.suppress(Problem):
                    rows = count_rows(own, is_snapshot=False)
                    if is_emptied(database.rows, rows):
                        return f"{path} has {rows} rows here, and {database.rows} in the copy"
        return None

    def run(self) -> None:
        """Raises Problem and OSError."""
        store = self._store
        databases = [path for path, one in store.databases().items() if one.term > self._led]
        files = self._files()
        for path in databases:
            try:
                count_rows(store.current(path))
            except Problem as problem:
                raise Problem("damaged", f"{store.current(path)}: {problem}") from None
        self._await_closed([*databases, *(path for path in files if path.endswith(".db"))])
        for path in databases:
            self._put(store.current(path), path, is_shared=False)
        for path in files:
            self._put(os.path.join(store.latest, path), path, is_shared=True)
            os.unlink(os.path.join(store.latest, path))

    def _files(self) -> list[str]:
        """All but the small databases, which come from the generation."""
        small, latest = Patterns(self._standby.databases, []), self._store.latest
        paths = [
            os.path.relpath(os.path.join(folder, name), latest)
            for folder, _, names in os.walk(latest)
            for name in names
        ]
        return sorted(path for path in paths if "/." not in path and not small.matches(path))

    def _await_closed(self, paths: list[str]) -> None:
        deadline = time.monotonic() + CLOSE_SECONDS
        for path in paths:
            while is_open(os.path.join(self._service, path)):
                if time.monotonic() > deadline:
                    raise Problem("open", f"{path} is open here; end the program that uses it")
                time.sleep(0.5)

    def _put(self, source: str, path: str, is_shared: bool) -> None:
        """`is_shared`: a link will do, because the store gives the file up."""
        target = os.path.join(self._service, path)
        # SQLite keeps its log beside the file that a link leads to.
        target = os.path.realpath(target) if path.endswith(".db") else target
        folder = os.path.dirname(target)
        os.makedirs(folder, exist_ok=True)
        with staging(self._host.state, folder) as stage:
            part = stage + "/part"
            if is_shared:
                link_or_copy(source, part)
            else:
                shutil.copy2(source, part)
                sync(part)
            present = [end for end in ("", *COMPANIONS) if os.path.lexists(target + end)]
            for end in present:
                link_or_copy(target + end, os.path.join(self._service, self.replaced, path + end))
                self.has_replaced = True
            # SQLite would apply the old log to the new file, and so corrupt it.
            for end in set(present) - {""}:
                os.unlink(target + end)
            sync(folder)
            os.replace(part, target)
        sync(folder)
