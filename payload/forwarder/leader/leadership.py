"""
Makes a replaced leader step down.

Each ping response names the leader that its sender knows, with a term number that rises at every
change. That leader is "confirmed" once its daemon runs with the coordinator flag. When the old
leader's forwarder learns of a confirmed successor, it stops its daemon, which restarts as a
follower. The same responses renew the lease that the leader's services need to run (fence.py).

Example: hub-1 returns after a failover, and pings hub-3. The response says that hub-2 leads in term
2, so hub-1's forwarder saves that, and sends SIGTERM to its own daemon.
Rules: components/fleet/leader/README.md
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import math
import os
import signal
import time
from typing import Protocol

from forwarder import disk_thread
from forwarder.events import write_whole
from forwarder.leader import fence, leader_record, tenure
from forwarder.leader.leader_record import Assignment, Record
from forwarder.leader.start_hold import StartHold
from forwarder.leader.worker_poll import WorkerPoll

# SIGKILL follows SIGTERM after this time, regardless of p2p:stopSeconds, because two daemons lead
# until the old one has stopped.
STOP_SECONDS = 20.0
# A leader that hears from no voter for this long asks the workers: the voters may have changed.
ALONE_SECONDS = 30.0


class EventLog(Protocol):
    def add(self, what: str, **fields: object) -> None: ...


class Leadership:
    """Records who leads, and stops the local daemon if it still leads after being replaced."""

    def __init__(self, state: str | None, events: EventLog) -> None:
        self._state = state
        self._events = events
        self._own_name = ""
        self._record = leader_record.load(state) if state else None
        # `_saved` is the record known to be on disk. The loaded one may have come from /dev/shm.
        self._saved: Record | None = None
        self._is_assigned = False
        self._leads = False
        self._peer_named_leader = False
        self._led_term = 0
        self._voter_heard_at = time.monotonic()
        self._poll = WorkerPoll()
        # `_contacts` holds the last response of each voter that knew of no successor.
        self._contacts: dict[str, fence.Contact] = {}
        # Track the successor's term, and when it last promised to wait (see start_hold.py).
        self._newest_term = 0
        self._last_promise_at = -math.inf
        self._hold = StartHold(state) if state else None
        self._lease_end: float | None = None
        # `_stopping` holds the process ID that was sent SIGTERM, and the time of the signal.
        self._stopping: tuple[int, float] | None = None

    def for_ping(self, asker: str | None = None) -> dict[str, object]:
        """Returns the leader fields of a ping response to `asker`, which may be the old leader."""
        # Peers take this host for a voter, so it must not repeat what only workers have told it.
        if self._record is None or not self._is_assigned or self._record.before_poll:
            return {}
        leader, confirmed = self._record.leader, self._record.confirmed
        is_unstarted = leader.node == self._own_name and not confirmed
        # A host that joins during a move has no other way to learn who still leads.
        predecessor = self._record.predecessor
        more = {"predecessor": predecessor._asdict()} if predecessor else {}
        # `confirmed: false` from a new leader is a promise to wait. Omit it if it cannot be kept.
        if is_unstarted and not (asker and self._hold and self._hold.promise(asker)):
            return {"leader": leader._asdict(), **more}
        return {"leader": {**leader._asdict(), "confirmed": confirmed}, **more}

    def hear(self, peer: str, body: bytes, is_voter: bool, took: float = 0.0) -> None:
        """Handles a peer's ping response. `took` is the round-trip time in seconds."""
        if is_voter:
            self._voter_heard_at, self._poll = time.monotonic(), WorkerPoll()
        try:
            answer = json.loads(body)
        except (ValueError, RecursionError):
            return
        heard = leader_record.assignment_in(answer)
        confirmed = answer["leader"].get("confirmed") if heard else None
        if self._hold:
            self._hold.hear(peer, heard is not None and heard.node == peer)
        if not is_voter:
            self._hear_worker(peer, heard, confirmed is True)
            return
        if heard is None or not self._is_successor(heard):
            missed = absence_seconds(answer, self._own_name)
            self._contacts[peer] = fence.Contact(time.monotonic(), missed)
        elif heard.term >= self._newest_term:
            self._newest_term = heard.term
            if heard.node == peer and confirmed is False:
                self._last_promise_at = time.monotonic() - took
        if heard is not None and self._record is not None:
            self._peer_named_leader = True
            self._record = leader_record.after_hearing(
                self._record, heard, confirmed is True, self._own_name
            )
            # A voter that has not got the new list yet names the old leader as the present one.
            named = leader_record.parse_assignment(answer.get("predecessor"))
            self._record = leader_record.with_predecessor(
                self._record, heard if confirmed is True else named
            )

    def _hear_worker(self, worker: str, heard: Assignment | None, confirmed: bool) -> None:
        """Counts a worker's answer in the poll. Only a leader that hears no voter holds one."""
        if self._record is None or not self._is_alone():
            return
        names_this_host = heard is not None and heard.node == self._own_name
        self._peer_named_leader |= names_this_host
        known = self._record.leader
        is_current = heard is not None and (heard == known or heard.term > known.term)
        is_replaced = is_current and confirmed and not names_this_host
        self._poll.hear(worker, heard if is_replaced else None)

    def peers_to_ask(self, unwatched: list[str]) -> list[str]:
        """Picks some peers that are not pinged regularly, if this leader hears from no voter."""
        return self._poll.workers_to_ask(unwatched) if self._is_alone() else []

    def check(self, own_name: str, deployed: Assignment | None) -> None:
        """
        Updates and saves the record, and stops the daemon if another leader has replaced it. Call
        it after each read of the list of nodes, so that it never acts on an older list.
        """
        self._own_name = own_name
        self._is_assigned = deployed is not None
        if deployed is None or self._state is None:
            return
        record = leader_record.after_deployment(self._record, deployed, own_name)
        pid = leading_daemon_pid(self._state)
        self._leads = pid is not None
        if self._leads and record.leader.node == own_name:
            record = record.confirm()
        elif self._leads and record.acting is None:
            # An earlier version has recorded the move, without the leader before it.
            own = Assignment(own_name, max(1, tenure.led(self._state)))
            record = leader_record.with_predecessor(record, own)
        if self._record is None or self._record.deployed != deployed:
            # Earlier answers were compared with another assignment.
            self._poll = WorkerPoll()
        if self._is_alone() and (successor := self._poll.successor()):
            record = leader_record.with_poll_result(record, successor)
        self._record = record
        # Save before stopping the daemon, or its supervisor could restart it as the leader.
        self._save(self._state, record)
        if pid is not None:
            self._record_term(self._state, pid, record.without_poll_result())
            if record.deposes(own_name):
                self._stop(pid, record)
        if self._peer_named_leader and (self._leads or record.leader.node == own_name):
            tenure.record_heard(self._state)
        self._peer_named_leader = False

    def keep_lease(self, terms: fence.Terms | None) -> None:
        """Renews the lease, or removes it if no fence is configured. Call it after `check`."""
        state, record, now = self._state, self._record, time.monotonic()
        if state is None:
            return
        is_former = record is not None and record.deployed.node != self._own_name
        if terms is None or is_former:
            self._lease_end = None
            # A former leader keeps an expired lease, because its successor may be running.
            if not is_former or fence.seconds_left(state) > 0:
                fence.lift(state)
            return
        # After a restart there are no contacts yet, so continue from the stored lease.
        current = now + fence.seconds_left(state) if self._lease_end is None else self._lease_end
        by_voters = fence.lease_end(terms, self._contacts)
        by_successor = self._last_promise_at + fence.CONTACT_SECONDS
        self._lease_end = min(max(current, by_voters, by_successor), now + terms.seconds)
        fence.set_lease(state, self._lease_end - now)

    def _is_successor(self, heard: Assignment) -> bool:
        """
        Tells whether an assignment replaces this node. An unconfirmed one counts too, because the
        successor's services may start at any moment.
        """
        known = self._record and self._record.without_poll_result().leader
        return known is not None and heard.node != self._own_name and heard.term >= known.term

    def _record_term(self, state: str, pid: int, record: Record) -> None:
        """Saves the term in which this host leads, which can rise while the daemon runs."""
        node, term = record.leader
        # Check the process ID again, in case leader_start.py has just exited on a failed restore.
        if self._led_term == term or tenure.is_restoring(state) or leading_daemon_pid(state) != pid:
            return
        self._led_term = term
        disk_thread.submit(lambda: self._save_term(state, node, term))

    def _save_term(self, state: str, node: str, term: int) -> None:
        try:
            led = tenure.led(state)
            if node == self._own_name and led < term:
                tenure.save_led(state, term)
            elif led == 0:
                # This host was already leading before terms were recorded.
                tenure.save_led(state, term - 1)
        except OSError:
            # Make the next `check` try again.
            self._led_term = 0

    def _is_alone(self) -> bool:
        """Tells whether this host leads, knows of no successor, and hears no voter."""
        is_deposed = self._record is not None and self._record.deposes(self._own_name)
        is_cut_off = time.monotonic() - self._voter_heard_at > ALONE_SECONDS
        return self._leads and is_cut_off and not is_deposed

    def _save(self, state: str, record: Record) -> None:
        if record == self._saved:
            return
        in_memory, data = leader_record.memory_path(state), leader_record.encode(record)
        try:
            write_whole(os.path.join(state, leader_record.RECORD_FILE), data)
        except OSError:
            # Fall back to /dev/shm until the next `check`. The event log reports a full disk.
            self._saved = None
            with contextlib.suppress(OSError):
                write_whole(in_memory, data)
        else:
            self._saved = record
            disk_thread.flush_soon(os.path.join(state, leader_record.RECORD_FILE))
            with contextlib.suppress(OSError):
                os.unlink(in_memory)

    def _stop(self, pid: int, record: Record) -> None:
        now = time.monotonic()
        if self._stopping is None or self._stopping[0] != pid:
            self._stopping = pid, now
            node, term = record.leader
            # The signal comes first, because logging the event may fail on a full disk.
            self._signal(pid, signal.SIGTERM)
            self._events.add("stepping down", reason=f"{node} leads in term {term}")
        elif now - self._stopping[1] >= STOP_SECONDS:
            self._signal(pid, signal.SIGKILL)

    def _signal(self, pid: int, number: int) -> None:
        try:
            os.kill(pid, number)
        except ProcessLookupError:
            pass
        except OSError as error:
            self._events.add("cannot stop the daemon", reason=error)


def absence_seconds(answer: object, node: str) -> int:
    """Returns for how many seconds a ping response's sender has not reached the leader `node`."""
    absence = answer.get("absence") if isinstance(answer, dict) else None
    if not isinstance(absence, dict) or absence.get("leader") != node:
        return 0
    seconds = absence.get("missedSeconds")
    return seconds if isinstance(seconds, int) and 0 < seconds < leader_record.MAX_TERM else 0


def leading_daemon_pid(state: str) -> int | None:
    """Returns the process ID of the daemon that holds the leader's lock, if any."""
    try:
        with open(os.path.join(state, leader_record.LOCK_FILE), "rb") as stream:
            try:
                fcntl.lockf(stream, fcntl.LOCK_SH | fcntl.LOCK_NB, 1, 0)
            except (BlockingIOError, PermissionError):
                pid = int(stream.read(32))
                return pid if pid > 1 else None
    except (OSError, ValueError):
        pass
    return None
