"""
Hands the leader's data over to this host when it becomes the leader (a "move"). `prefetch` copies
the data into the local replica store while the old leader still runs. `take_over` syncs once more
after the old leader has stopped, and restores the replica. A term numbers a period of leadership.
Example: the lead moves from hub-1 to hub-2. hub-2 fetches 50 GB while hub-1 still leads, so after
hub-1 has stopped, only the last minute's changes remain to be fetched.
Rules: components/features/copies/README.md
"""

from __future__ import annotations

import contextlib
import fcntl
import os
import time
from typing import Iterator, NamedTuple

from agent.facts import standby_coverage
from copies.copy_host import Host
from copies.copy_rules import WHOLE_SOURCE, CopyError, SourceBusy, Standby
from copies.copy_source import Source
from copies.copy_staging import sweep
from copies.standby_job import GamesJob, StandbyJob
from copies.standby_restore import Restore
from copies.standby_store import Store
from forwarder.leader import tenure
from forwarder.transfers import data_marks
from forwarder.transfers.transfer_listing import QUIET_SECONDS

# The old leader has ANSWER_SECONDS to respond, and then STOP_SECONDS to step down.
ANSWER_SECONDS, STOP_SECONDS = 15, 90
LOCK_SECONDS, GAMES_SECONDS = 20, 180
ATTEMPTS = 3
# A restore's report names at most this many files that the old leader had deleted.
MAX_VANISHED = 100


class OldLeader(NamedTuple):
    source: Source
    tenure: tenure.Tenure


@contextlib.contextmanager
def moving(host: Host) -> Iterator[None]:
    """Holds the lock that keeps the forwarder (the local proxy) listening while no daemon runs."""
    with open(os.path.join(host.forwarder_state, tenure.MOVE_LOCK), "ab") as lock:
        fcntl.flock(lock, fcntl.LOCK_SH)
        yield


def query_node(host: Host, standby: Standby, name: str) -> OldLeader | None:
    peers = host.peers()
    if name not in peers:
        return None
    source = Source(host, name, peers[name])
    try:
        return OldLeader(source, source.list_files(standby.rule._replace(files=[])).tenure)
    except (CopyError, SourceBusy):
        return None


def latest_leader(
    host: Host, standby: Standby, names: list[str], min_term: int
) -> OldLeader | None:
    """Returns the reachable node with the newest data, if its term is at least `min_term`."""
    deadline = time.monotonic() + ANSWER_SECONDS
    unanswered = set(names) & set(host.peers())
    answers: list[OldLeader] = []
    while True:
        answers += filter(None, [query_node(host, standby, name) for name in sorted(unanswered)])
        unanswered -= {one.source.name for one in answers}
        if not unanswered or time.monotonic() > deadline:
            current = [one for one in answers if one.tenure.led >= min_term]
            return max(current, key=lambda one: one.tenure.led) if current else None
        time.sleep(1)


def sync_with_retries(job: StandbyJob, store: Store) -> str | None:
    """Syncs with a few retries, and returns the error that still blocks the move, if any."""
    for _ in range(ATTEMPTS):
        try:
            job.run_locked(store)
            if job.obstacle() is None:
                break
        except SourceBusy:
            job.record_failure(
                WHOLE_SOURCE, CopyError("unreachable", "it is busy with other copies")
            )
        time.sleep(QUIET_SECONDS)
    return job.obstacle()


def copy_games(host: Host, standby: Standby, source: Source, deadline: float) -> list[str]:
    """Copies the old leader's games to this host, and returns the errors for those not copied."""
    if standby.games is None:
        return []
    job = GamesJob(host, standby.games, source, is_move=True)
    try:
        if job.run(deadline):
            return [one.error for one in job.failures.values()]
    except SourceBusy:
        pass
    return ["there was no time for all games"]


def prefetch(host: Host, standby: Standby, old: str) -> str | None:
    """Copies the data early to shorten the downtime. Returns what blocks the move, or None."""
    store = Store(host.access().service)
    found = latest_leader(host, standby, [old], 0)
    if found is None:
        error = f"{old} does not answer {host.name}, or its forwarder is too old for copies"
        return None if store.age(old) is not None else error
    if found.tenure.led <= host.marks().term or found.tenure.led < store.term:
        return None
    sweep(host.state)
    with store.locked():
        obstacle = sync_with_retries(StandbyJob(host, standby, found.source, is_move=True), store)
        if obstacle is None:
            copy_games(host, standby, found.source, float("inf"))
    return obstacle


def final_sync(host: Host, standby: Standby, store: Store, old: OldLeader) -> list[str]:
    """
    Waits for the old leader to stop, and syncs a last time. Returns the problems that left the
    replica incomplete. Raises CopyError if the sync fails and no earlier one is recent enough.
    """
    name, deadline = old.source.name, time.monotonic() + STOP_SECONDS
    while not old.tenure.stopped and time.monotonic() < deadline:
        time.sleep(0.5)
        old = query_node(host, standby, name) or old
    job = StandbyJob(host, standby, old.source, is_move=True)
    obstacle = sync_with_retries(job, store)
    age = store.age(name)
    # Without ratings databases, this host would lead with no ratings. That blocks the move, unless
    # it is the configured standby, in which case no other host has a better copy.
    lacks_ratings = host.name != standby.host and job.lacks_permanent(store)
    if obstacle is not None and (age is None or age > standby.max_age or lacks_ratings):
        raise CopyError(
            "error", f"the last copy from {name} failed, and no other is fresh: {obstacle}"
        )
    problems = [one.error for _, one in sorted(job.failures.items())]
    if not old.tenure.stopped:
        problems.append(f"{name} had not stopped after {STOP_SECONDS} s")
    if obstacle is None:
        problems += copy_games(host, standby, old.source, time.monotonic() + GAMES_SECONDS)
    return problems


def take_over(host: Host, standby: Standby, term: int) -> None:
    """Fetches and restores the data for a term. If this raises, the host must not lead."""
    store, marks = Store(host.access().service), host.marks()
    own_term = marks.term
    sweep(host.state)
    with store.locked(LOCK_SECONDS):
        is_newer = store.is_newer_than(own_term)
        names = [*standby.former, *([store.record["source"]] if is_newer else [])]
        old = latest_leader(host, standby, names, max(own_term + 1, store.term))
        problems = final_sync(host, standby, store, old) if old else []
        report: dict[str, object] = {}
        restorer = (
            Restore(host, standby, store, own_term) if store.is_newer_than(own_term) else None
        )
        if restorer:
            report = restore_and_report(restorer, store, old, problems, bool(standby.games))
        elif silent := [name for name in names if query_node(host, standby, name) is None]:
            report = {"source": silent[-1], "outcome": "none", "problems": ["it does not answer"]}
        elif old:
            report = {"source": old.source.name, "outcome": "none", "problems": problems}
        else:
            # If an earlier attempt was killed after its restore, reuse that attempt's report.
            earlier = data_marks.read(host.state + "/restore.json")
            report = earlier if earlier.get("term") == term else {}
        # payload/agent/release/restore_watch.py reads this report.
        host.save("restore.json", {**report, "term": term, "at": time.time()})
        # Mark the live data with a higher term than the replica's, so that it is not restored again
        # after a reinstall, or in a new Pulumi stack, whose terms start again at 1.
        new_term = max(term, own_term, store.term + 1)
        if restorer and report["outcome"] != "none":
            marks.mark_restored(
                new_term, [*restorer.manifest.files, *restorer.manifest.deleted], store.ids
            )
            # Also record the restore in the store, since the mark applies only to this node name.
            store.update({"restoredTerm": store.term, "isEmptied": False, "loss": None})
            restorer.manifest.release_files()
        elif not marks.missing_marker():
            marks.mark(new_term, marks.inherited)
        tenure.save_led(host.forwarder_state, term)


def restore_and_report(
    restorer: Restore, store: Store, old: OldLeader | None, problems: list[str], has_games: bool
) -> dict[str, object]:
    """
    Restores the replica. The report's `outcome` is "last" if the old leader's final data arrived,
    "earlier" if the replica may be older or incomplete, and "none" if nothing was restored.
    """
    source, refusal = store.record["source"], restorer.refusal()
    if refusal is not None:
        return {"source": source, "outcome": "none", "problems": [refusal]}
    restorer.run()
    if old is None:
        problems = [f"{source} does not answer"]
    problems = list(dict.fromkeys([*restorer.own_games.values(), *problems, *restorer.problems]))
    vanished = restorer.vanished()
    return {
        "source": source,
        "outcome": "last" if old and not problems else "earlier",
        "ageSeconds": store.age(),
        "parts": standby_coverage.summarize(restorer.manifest.coverage, has_games),
        "problems": problems,
        "older": restorer.missing,
        "linked": restorer.linked,
        "doubtful": restorer.doubtful,
        "vanished": vanished[:MAX_VANISHED],
        "vanishedFiles": len(vanished),
        "replaced": restorer.replaced if restorer.has_replaced else None,
    }
