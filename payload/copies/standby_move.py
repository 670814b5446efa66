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
from typing import Callable, Iterator, NamedTuple

from agent.facts import standby_coverage
from copies.copy_host import Host
from copies.copy_rules import WHOLE_SOURCE, CopyError, SourceBusy, Standby
from copies.copy_source import Source
from copies.copy_staging import sweep
from copies.games_job import GamesJob
from copies.standby_job import StandbyJob
from copies.standby_restore import Restore
from copies.standby_store import Store
from copies.store_job import StoreJob
from forwarder.leader import tenure
from forwarder.transfers import data_marks
from forwarder.transfers.transfer_listing import QUIET_SECONDS

# The old leader has ANSWER_SECONDS to respond, and then STOP_SECONDS to step down.
ANSWER_SECONDS, STOP_SECONDS = 15, 90
LOCK_SECONDS, GAMES_SECONDS = 20, 180
ATTEMPTS = 3
# The old leader itself has no sound version of such a file, so it does not hold a move.
LOST_AT_SOURCE = ("emptied", "damaged")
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


def sync_with_retries(job: StoreJob, sync: Callable[[], object]) -> list[str]:
    """Syncs with a few retries, and returns the errors of the files that could still arrive."""
    for _ in range(ATTEMPTS):
        try:
            sync()
        except SourceBusy:
            job.record_failure(
                WHOLE_SOURCE, CopyError("unreachable", "it is busy with other copies")
            )
        failed = [one for _, one in sorted(job.failures.items()) if one.kind not in LOST_AT_SOURCE]
        if all(one.kind in ("disk", "size") for one in failed):
            break
        time.sleep(QUIET_SECONDS)
    return [one.error for one in failed]


def fetch_all(host: Host, standby: Standby, source: Source, store: Store) -> list[str]:
    """Copies the data and the games, however long that takes. Returns what has not arrived."""
    job = StandbyJob(host, standby, source, is_move=True)
    errors = sync_with_retries(job, lambda: job.run_locked(store))
    if any(one.kind == "emptied" for one in job.failures.values()):
        return []
    if standby.games:
        games = GamesJob(host, standby.games, source, is_move=True)
        errors += sync_with_retries(games, lambda: games.run(float("inf")))
    return errors


def prefetch(host: Host, standby: Standby, old: str | None) -> str | None:
    """
    Copies the data while the old leader still leads. Returns what holds the move, or None.
    `old` is a leader that the caller has seen alive. Without it, the former leaders are asked, and
    one that does not answer holds nothing.
    """
    store = Store(host.access().service)
    silence = old and f"{old} does not answer {host.name}, or its forwarder is too old for copies"
    found = latest_leader(host, standby, [old] if old else standby.former, 0)
    if found is None:
        return silence
    if found.tenure.led <= host.marks().term or found.tenure.led < store.term:
        return None
    sweep(host.state)
    with store.locked():
        errors = fetch_all(host, standby, found.source, store)
    if not errors:
        return None
    # The copy may have taken hours. If the old leader has stopped since, a hold would leave none.
    now = latest_leader(host, standby, [found.source.name], 0)
    if now is None:
        return silence
    more = f" ({len(errors) - 1} more did not arrive)" if len(errors) > 1 else ""
    return errors[0] + more if now.tenure.serves else None


def final_sync(host: Host, standby: Standby, store: Store, old: OldLeader) -> list[str]:
    """
    Waits for the old leader to stop, and syncs a last time. Returns the problems that left the
    replica incomplete. They do not hold the move, because nobody would lead.
    """
    name, deadline = old.source.name, time.monotonic() + STOP_SECONDS
    while not old.tenure.stopped and time.monotonic() < deadline:
        time.sleep(0.5)
        old = query_node(host, standby, name) or old
    job = StandbyJob(host, standby, old.source, is_move=True)
    sync_with_retries(job, lambda: job.run_locked(store))
    problems = [one.error for _, one in sorted(job.failures.items())]
    if not old.tenure.stopped:
        problems.append(f"{name} had not stopped after {STOP_SECONDS} s")
    return problems + last_games(host, standby, old.source)


def last_games(host: Host, standby: Standby, source: Source) -> list[str]:
    """Copies the games that there is time for, and returns the errors for the others."""
    if standby.games is None:
        return []
    job = GamesJob(host, standby.games, source, is_move=True)
    with contextlib.suppress(SourceBusy):
        if job.run(time.monotonic() + GAMES_SECONDS):
            return [one.error for one in job.failures.values()]
    return ["there was no time for all games"]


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
        # Without a standby, no copy was promised of a leader that does not answer.
        expected = names if standby.host else []
        restorer = (
            Restore(host, standby, store, own_term) if store.is_newer_than(own_term) else None
        )
        if restorer:
            report = restore_and_report(restorer, store, old, problems, bool(standby.games))
        elif silent := [name for name in expected if query_node(host, standby, name) is None]:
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
