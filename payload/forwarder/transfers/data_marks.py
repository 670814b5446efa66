"""
Tells whether a leader still has its data, and which term that data is of.

A leader puts a marker file into `data` and `models`, and notes in the forwarder's state that it
has done so. The markers stay with the data through a reinstall, and go with it if it is lost.
"""

from __future__ import annotations

import contextlib
import json
import os

# Importing `typing` would slow every probe down.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

MARKERS = ("data/.p2p-marker", "models/.p2p-marker")
EXPECTED_FILE = "expected.json"
MAX_BYTES = 32 << 20


def read(path: str) -> dict[str, Any]:
    """Returns an empty mapping for a file that is missing or damaged."""
    try:
        with open(os.open(path, os.O_RDONLY | os.O_NONBLOCK), "rb") as stream:
            return dict(json.loads(stream.read(MAX_BYTES)))
    except (OSError, ValueError, TypeError):
        return {}


def write(path: str, value: object) -> None:
    """Replaces a JSON file atomically and durably. Raises OSError."""
    os.makedirs(os.path.dirname(path), exist_ok=True)
    new = f"{path}.{os.urandom(4).hex()}.new"
    try:
        with open(new, "w", encoding="utf-8") as stream:
            json.dump(value, stream)
            stream.flush()
            os.fsync(stream.fileno())
        os.replace(new, path)
    finally:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(new)


class Marks:
    """The marks of one host. `state` is the forwarder's state folder."""

    def __init__(self, state: str, service: str) -> None:
        self._service, self._file = service, os.path.join(state, EXPECTED_FILE)
        led = 0
        with contextlib.suppress(OSError, ValueError, TypeError):
            with open(os.path.join(state, "led.json"), "rb") as stream:
                led = int(stream.read(32))
        self._led = led
        self._marker = read(os.path.join(service, MARKERS[0]))
        self._expected = read(self._file)

    @property
    def term(self) -> int:
        """The term of this host's own data, or 0 if it has never led."""
        marked = self._marker.get("term")
        return max(self._led, marked if isinstance(marked, int) else 0)

    @property
    def inherited(self) -> list[str]:
        """The paths that earlier leaders had, as the restore of this term found them."""
        return list(self._marker.get("inherited", []))

    def missing_marker(self) -> str | None:
        gone = [one for one in MARKERS if not os.path.exists(os.path.join(self._service, one))]
        return f"the marker file {gone[0]} is gone" if self._expected and gone else None

    def loss(self) -> str | None:
        """Says what this host has lost since it first led, if anything. A new term ends no loss."""
        for path in self._expected.get("ratings", []):
            full = os.path.join(self._service, path)
            if not os.path.isfile(full) or os.path.getsize(full) == 0:
                return f"{path} is gone or empty"
        return self.missing_marker() or self._expected.get("reported")

    def mark(self, term: int, inherited: list[str]) -> None:
        """Declares the data in place to be that of a term. Raises OSError."""
        self._marker = {"term": term, "inherited": inherited}
        write(os.path.join(self._service, MARKERS[1]), {"term": term})
        write(os.path.join(self._service, MARKERS[0]), self._marker)

    def mark_restored(self, term: int, inherited: list[str]) -> None:
        """A restore also ends a loss of an earlier term. Raises OSError."""
        self.mark(term, inherited)
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self._file)
        self._expected = {}

    def begin(self) -> None:
        """Marks a leader's data once in each term. On a full disk, a later call does it."""
        if self._led and self._expected.get("led") != self._led and not self.missing_marker():
            with contextlib.suppress(OSError):
                self.mark(self.term, self.inherited)
                self._expect()

    def accept(self, tells_standby: bool) -> None:
        """Takes the data as it is now for the leader's data. Raises OSError."""
        self.mark(self.term, self.inherited)
        self._expected = {}
        self._expect(isAccepted=tells_standby)

    def hear_standby(self, ratings: list[str], loss: str | None, accepts: bool) -> bool:
        """
        Notes the ratings that the standby has confirmed, and a loss that it has found.
        Returns True once after a person has accepted a loss on this host.
        """
        was_accepted = bool(self._expected.get("isAccepted"))
        with contextlib.suppress(OSError):
            if accepts or was_accepted:
                self.accept(tells_standby=False)
            elif self._expected:
                self._expect(ratings=ratings, reported=loss)
        return was_accepted

    def _expect(self, **fields: object) -> None:
        expected = {**self._expected, "led": self._led, **fields}
        if expected != self._expected:
            write(self._file, expected)
            self._expected = expected
