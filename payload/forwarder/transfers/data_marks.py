"""
Detects that a leader has lost its data, so that the loss is not copied to its backup (the standby).

A leader writes a marker file into `data` and `models`, and records in the forwarder's state folder
that it expects them. The markers survive a reinstall, but vanish if the data is lost.

A marker names the node that wrote it, its term (the number of its period as leader), and a list of
random IDs. The first ID identifies the data set, and the others are its history: each restore adds
a new ID, and when an operator accepts a loss, the IDs of the lost data are added.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os

from forwarder import atomic

# `typing` is not imported at run time, because that would slow down every status check of a host.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Sequence

MARKERS = ("data/.p2p-marker", "models/.p2p-marker")
# This state file exists once markers are expected. It has "led" (the term), "ratings" (databases
# that must exist), "counts" (their ratings when they were last sound), "emptied" (those that have
# lost them), "reported" (a loss that the standby found), and "isAccepted" (an operator has accepted
# a loss, and the standby has yet to be told).
EXPECTED_FILE = "expected.json"
# This state file has the node name and the IDs that this host last wrote into a marker.
MARKED_FILE = "marked.json"
MAX_IDS, MAX_ID_LENGTH = 200, 64
MAX_BYTES = 32 << 20


def read(path: str) -> dict[str, Any]:
    """Reads a JSON object. Returns an empty mapping for a file that is missing or damaged."""
    try:
        with open(os.open(path, os.O_RDONLY | os.O_NONBLOCK), "rb") as stream:
            return dict(json.loads(stream.read(MAX_BYTES)))
    except (OSError, ValueError, TypeError):
        return {}


def write(path: str, value: object) -> None:
    """Replaces a JSON file atomically and durably. Raises OSError."""
    os.makedirs(os.path.dirname(path), exist_ok=True)
    atomic.write_json(path, value, durable=True)


def new_id() -> str:
    return os.urandom(8).hex()


def parse_ids(value: object) -> list[str]:
    """Returns the distinct IDs in an untrusted list, limited in number and length."""
    texts = [one for one in value if isinstance(one, str)] if isinstance(value, list) else []
    return list(dict.fromkeys(one[:MAX_ID_LENGTH] for one in texts))[:MAX_IDS]


def ids_in(marker: dict[str, Any]) -> list[str]:
    return parse_ids([marker["id"], *parse_ids(marker.get("history"))]) if "id" in marker else []


def disown(state: str, node: str) -> None:
    """Forgets the record of having led if this disk was cloned from another node."""
    if read(os.path.join(state, MARKED_FILE)).get("node", node) != node:
        for name in ("led.json", EXPECTED_FILE, MARKED_FILE):
            with contextlib.suppress(FileNotFoundError):
                os.unlink(os.path.join(state, name))


class Marks:
    """Manages the markers below `service` (the ai-service folder) and their records in `state`."""

    def __init__(self, state: str, service: str, node: str) -> None:
        self._state, self._node = state, node
        self._service, self._expected_path = service, os.path.join(state, EXPECTED_FILE)
        led = 0
        with contextlib.suppress(OSError, ValueError, TypeError):
            with open(os.path.join(state, "led.json"), "rb") as stream:
                led = int(stream.read(32))
        self._led = led  # This host last led in this term; 0 means never.
        self._marker = read(os.path.join(service, MARKERS[0]))
        self._expected = read(self._expected_path)
        self._marked = read(os.path.join(state, MARKED_FILE))

    def _own_marker(self) -> dict[str, Any]:
        """Returns the marker if this node wrote it, under its current or its previous name."""
        names = self._node, self._marked.get("node")
        return self._marker if "id" not in self._marker or self._marker.get("node") in names else {}

    @property
    def ids(self) -> list[str] | None:
        """Returns the data's IDs: [] without a marker, and None for an old marker without IDs."""
        has_marker = os.path.exists(os.path.join(self._service, MARKERS[0]))
        return ids_in(self._marker) or (None if has_marker else [])

    @property
    def term(self) -> int:
        """Returns the term of this host's own data, or 0 if it has never led."""
        marked = self._own_marker().get("term")
        return max(self._led, marked if isinstance(marked, int) else 0)

    @property
    def has_led(self) -> bool:
        """Tells whether this host has ever led, even if `data` now has another node's marker."""
        models = read(os.path.join(self._service, MARKERS[1]))
        return self.term > 0 or models.get("node") == self._node

    @property
    def has_led_with_data(self) -> bool:
        """Tells whether this host has led with its present data, in this or an earlier stack."""
        return self.term > 0 or "id" in self._own_marker()

    @property
    def inherited(self) -> list[str]:
        """Returns the paths of earlier leaders' files, as recorded when the data was restored."""
        return list(self._own_marker().get("inherited", []))

    def missing_marker(self) -> str | None:
        gone = [one for one in MARKERS if not os.path.exists(os.path.join(self._service, one))]
        return f"the marker file {gone[0]} is gone" if self._expected and gone else None

    def loss(self) -> str | None:
        """Describes what data this leader has lost, if any. A loss persists into later terms."""
        return self._missing_file() or self._expected.get("reported") or self.own_loss()

    def own_loss(self) -> str | None:
        """Describes a loss that this leader has found without its standby."""
        counts, emptied = self._expected.get("counts", {}), self._expected.get("emptied", [])
        texts = (f"{path} has lost its {counts[path]} ratings" for path in emptied)
        return self._missing_file() or next(texts, None)

    @property
    def rated(self) -> list[str]:
        """Returns the databases that have had ratings, and so must exist."""
        return list(self._expected.get("ratings", []))

    def _missing_file(self) -> str | None:
        for path in self.rated:
            full = os.path.join(self._service, path)
            if not os.path.isfile(full) or os.path.getsize(full) == 0:
                return f"{path} is gone or empty"
        return self.missing_marker()

    def record_ratings(self, found: dict[str, int | None]) -> None:
        """
        Records the ratings in each database; None means unknown. As on the standby, a loss begins
        when a database has none left, and ends when at least half of them are back.
        """
        if not self._expected:
            return
        before, was_emptied = self._expected.get("counts", {}), self._expected.get("emptied", [])
        counts, emptied = {}, []
        for path, count in sorted(found.items()):
            old = before.get(path, 0)
            is_lost = path in was_emptied
            if count is not None:
                is_lost = 2 * count < old if is_lost else count == 0 < old
            emptied += [path] if is_lost else []
            if kept := (old if is_lost or count is None else count):
                counts[path] = kept
        # An acceptance that no standby has fetched yet must not cover a later loss.
        revoked = {"isAccepted": False} if set(emptied) - set(was_emptied) else {}
        ratings = sorted({*counts, *(path for path in self.rated if path in found)})
        with contextlib.suppress(OSError):
            self._save_expected(ratings=ratings, counts=counts, emptied=emptied, **revoked)

    def mark(
        self, term: int, inherited: list[str], ids: Sequence[str] = (), lost: Sequence[str] = ()
    ) -> None:
        """
        Writes the markers that assign the data to this node and term. `ids` go to the front of the
        marker's list of IDs, and the IDs of `lost` data go into its history. Raises OSError.
        """
        data, models = (os.path.join(self._service, one) for one in MARKERS)
        # Lock, so that the forwarder and the copier cannot give the same data different IDs.
        with open(os.path.join(self._state, "marks.lock"), "ab") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            # Fall back to the saved IDs, because older versions write markers without IDs.
            known = (ids_in(read(data)) or ids_in(self._marked)) if os.path.exists(data) else []
            first, *others = [*ids, *known] or [new_id()]
            history = parse_ids([first, *lost, *others])[1:]
            marked = {"id": first, "node": self._node, "history": history}
            marker = {**marked, "term": term, "inherited": inherited}
            write(models, {"id": first, "node": self._node, "term": term})
            write(data, marker)
            write(os.path.join(self._state, MARKED_FILE), marked)
        self._marker, self._marked = marker, marked

    def mark_restored(self, term: int, inherited: list[str], ids: list[str]) -> None:
        """Marks restored data with its IDs, and clears any recorded loss. Raises OSError."""
        self.mark(term, inherited, [*ids[:1], new_id(), *ids[1:]])
        with contextlib.suppress(FileNotFoundError):
            os.unlink(self._expected_path)
        self._expected = {}

    def refresh(self, leads: bool) -> None:
        """Rewrites the markers if the leader's term or node name changed. Ignores disk errors."""
        name_matches = self._marker.get("node") == self._marked.get("node") == self._node
        if leads:
            is_due = self._led > 0 and (self._expected.get("led") != self._led or not name_matches)
        else:
            is_due = "id" in self._own_marker() and not name_matches
        if is_due and not self.missing_marker():
            with contextlib.suppress(OSError):
                self.mark(self.term, self.inherited)
                if leads:
                    self._save_expected()

    def accept(self, tells_standby: bool, lost: Sequence[str] = ()) -> None:
        """Accepts the present data in place of the data with the `lost` IDs. Raises OSError."""
        self.mark(self.term, self.inherited, lost=lost)
        self._expected = {}
        self._save_expected(isAccepted=tells_standby)

    def hear_standby(
        self, ratings: list[str], loss: str | None, accepts: bool, ids: list[str]
    ) -> bool:
        """
        Records the standby's report: further databases that must exist here, and any loss that
        it has found. Returns True once after an operator has accepted a loss on this host.
        """
        was_accepted = bool(self._expected.get("isAccepted"))
        with contextlib.suppress(OSError):
            if accepts or was_accepted:
                self.accept(tells_standby=False, lost=ids)
            elif self._expected:
                self._save_expected(ratings=sorted({*self.rated, *ratings}), reported=loss)
        return was_accepted

    def _save_expected(self, **fields: object) -> None:
        stored, self._expected = self._expected, {**self._expected, "led": self._led, **fields}
        if self._expected != stored:
            write(self._expected_path, self._expected)
