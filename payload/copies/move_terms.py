"""
Terms say whose data is newer, but they begin at 1 in each new stack, while the data keeps the term
that it had. This renumbers what a host has from an earlier installation, so that it counts as older
than the present leader's data. It deletes nothing.
Example: hub-1 led in term 5, before a destroy. hub-2 leads the new stack in term 1. hub-1's own
data now gets term 0, so that it can be hub-2's standby, or take over its data.
Rules: components/features/copies/README.md
"""

from __future__ import annotations

from copies import copy_receipts
from copies.copy_host import Host, log
from copies.standby_manifest import Manifest
from copies.standby_store import Store
from forwarder.leader import tenure


def is_last_leader(host: Host, name: str, serves: bool, term_here: int = 0) -> bool:
    """
    Tells whether no node has led after this one, so that its data is the newest whatever its term.
    A leader that was replaced while it was cut off still serves for a moment, but is not the last.
    `term_here` is the term in which it has led in this installation.
    """
    acting = host.acting_leader()
    if acting is None or acting.node != name:
        return False
    # A node is confirmed before its restore, which may have failed.
    return serves or term_here >= acting.term


def renumber(host: Host, store: Store, leader: str, term: int) -> None:
    """Lowers the terms that conflict with the last leader's. Needs the store's lock."""
    if term < 1:
        return
    own_term, is_of_other = host.marks().term, store.record.get("source") != leader
    # One node's term only rises, even in a new stack, unless that node has lost its data.
    is_copy_foreign = store.term >= term if store.is_restored else store.term > term and is_of_other
    copy_receipts.forget_terms_above(host.access().service, term)
    if own_term < term and not is_copy_foreign:
        return
    log(f"the terms here are of another installation, and now come before {leader}'s term {term}")
    # The store comes first: an interruption must not make an old copy seem newer than the data.
    if store.term:
        renumber_store(store, min(store.term, term) if store.is_newer_than(own_term) else 0)
    if own_term >= term:
        tenure.save_led(host.forwarder_state, 0)
        marks = host.marks()
        if marks.term:
            marks.mark(0, marks.inherited)


def renumber_store(store: Store, term: int) -> None:
    """A copy of term 0 is never restored. Any other still can be, if the leader dies now."""
    store.pin()
    manifest = Manifest(store)
    manifest.term = term if manifest.is_current else None
    manifest.files = {path: one._replace(term=term) for path, one in manifest.files.items()}
    manifest.save()
    databases = {path: one._replace(term=term) for path, one in store.databases().items()}
    store.update({"term": term, "restoredTerm": -1, "databases": databases})
