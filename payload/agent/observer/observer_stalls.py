"""Pings the main thread's event loop, samples it while it does not answer, and keeps the record."""

from __future__ import annotations

import os
import resource
import time

from agent.observer.observer_files import read_record, write_record
from agent.observer.observer_stacks import cpu_by_thread, take_stacks

TYPE_CHECKING = False
if TYPE_CHECKING:
    from asyncio import AbstractEventLoop
    from typing import Any, Tuple, TypedDict

    from agent.observer.observer_stacks import Stack

    # A sample has the cause, the stack, and the name and the stack of a thread that is busy.
    Sample = Tuple[str, Stack, str, Stack]

    class Stall(TypedDict):
        at: int
        seconds: int
        percent: int  # This share of the samples was at its place.
        cause: str
        stack: Stack
        thread: str
        threadStack: Stack

    class Place(Stall, total=False):
        """Has the last stall at a place, and what is known of the earlier ones."""

        firstAt: int
        hours: list[list[int]]  # Each row has an hour, its count of stalls, and the longest.
        fatalAt: int
        long: list[int]  # This is the time and the length of the last long stall.


TICK_SECONDS, STALL_SECONDS, SAVE_SECONDS, LONG_SECONDS = 0.25, 3, 2, 60
# If a tick is this late, the observer could not run either.
LATE_SECONDS = 1
# A thread that waits for the GIL wakes up 200 times a second, and a frozen one never does.
GIL_WAKEUPS_PER_SECOND = 40
MAX_PLACES, MAX_SAMPLES, HOURS = 16, 500, 24


def place_of(cause: str, stack: Any, thread_stack: Any) -> tuple[object, ...]:
    """Identifies a place by the program's innermost function, as other commits move its lines."""
    frames = thread_stack if cause == "starved" else stack
    return (cause, *next((one for one in frames if one[1]), frames[0] if frames else ())[:2])


def with_stall(places: list[Place], stall: Stall, is_fatal: bool = False) -> list[Place]:
    """Adds a stall to its place. If there are too many places, the old and the short ones go."""

    def key(one: Stall) -> object:
        return place_of(one["cause"], one["stack"], one["threadStack"])

    at, seconds = stall["at"], stall["seconds"]
    first: Place = {**stall, "firstAt": at - seconds}
    known = next((one for one in places if key(one) == key(stall)), first)
    hours = {hour: counts for hour, *counts in known.get("hours", []) if hour > at // 3600 - HOURS}
    count, longest = hours.get(at // 3600, (0, 0))
    hours[at // 3600] = [count + 1, max(longest, seconds)]
    place: Place = {**first, **known, **stall}
    place["hours"] = [[hour, *counts] for hour, counts in hours.items()][-HOURS:]
    if is_fatal:
        place["fatalAt"] = at
    if seconds >= LONG_SECONDS:
        place["long"] = [at, seconds]
    others = [one for one in places if one is not known]
    others.sort(key=lambda one: (at - one["at"] > HOURS * 3600, -max(h[2] for h in one["hours"])))
    return [place, *others[: MAX_PLACES - 1]]


def summary(samples: dict[Sample, float], seconds: float) -> Stall:
    """Describes a stall by its most frequent place. `samples` has the seconds of each sample."""
    by_place: dict[object, list[Sample]] = {}
    for one in samples:
        by_place.setdefault(place_of(one[0], one[1], one[3]), []).append(one)
    top = max(by_place.values(), key=lambda group: sum(samples[one] for one in group))
    cause, stack, thread, thread_stack = max(top, key=samples.__getitem__)
    return {
        "at": int(time.time()),
        "seconds": round(seconds),
        "percent": round(100 * sum(samples[one] for one in top) / sum(samples.values())),
        "cause": cause,
        "stack": stack,
        "thread": thread,
        "threadStack": thread_stack,
    }


class Usage:
    """Holds what the process has used up to one moment."""

    def __init__(self) -> None:
        import threading

        usage = resource.getrusage(resource.RUSAGE_SELF)
        # A thread that is just starting has no ID yet, and may get one at any moment.
        threads = {ident: one for one in threading.enumerate() if (ident := one.ident)}
        self.at, self.cpu = time.monotonic(), usage.ru_utime + usage.ru_stime
        # Waits for swapped pages also count as context switches.
        self.wakeups = usage.ru_nvcsw - 2 * usage.ru_majflt
        self.names = {ident: one.name[:60] for ident, one in threads.items()}
        self.threads = cpu_by_thread({ident: one.native_id for ident, one in threads.items()})


def take_sample(main: int, before: Usage, now: Usage) -> Sample:
    """Says what has kept the loop from answering between two ticks."""
    elapsed = now.at - before.at
    is_late, is_busy = elapsed > TICK_SECONDS + LATE_SECONDS, now.cpu - before.cpu > elapsed / 10
    if is_late and not is_busy and now.wakeups - before.wakeups < elapsed * GIL_WAKEUPS_PER_SECOND:
        return "frozen", (), "", ()
    used = {one: cpu - before.threads.get(one, 0) for one, cpu in now.threads.items()}
    suspects = [max(used, key=used.__getitem__)] if used else list(now.names)
    stack, other, other_stack = take_stacks(
        main, [one for one in suspects if is_busy and one != main]
    )
    # Without the threads' CPU times, another thread is blamed only if the loop has nothing to do.
    if other is None or (stack and not used):
        return "unseen" if is_late or not stack else "blocked", stack, "", ()
    return "starved" if is_late or not stack else "blocked", stack, now.names[other], other_stack


class StallWatch:
    """The main thread calls `follow` and `answer`. All else runs in the observer's thread."""

    def __init__(self, path: str, main: int) -> None:
        self.path, self.main = path, main
        self.seen = self.saved = time.monotonic()
        self.follow(None)
        self.samples: dict[Sample, float] = {}
        self.places: list[Place] = []

    def follow(self, loop: AbstractEventLoop | None) -> None:
        # One tuple keeps the other thread from pairing a loop with the answer of another.
        self.last_answer = loop, time.monotonic()

    def answer(self) -> None:
        self.follow(self.last_answer[0])

    def begin(self) -> None:
        """Takes over the record. If it has a current stall, the last process has ended in that."""
        self.usage = Usage()
        record = read_record(self.path)
        try:
            self.places = record.get("places", [])
            # Adding an empty stall shows whether the record is usable.
            with_stall(self.places, summary({("", (), "", ()): 1}, 0))
            if record.get("current"):
                self.places = with_stall(self.places, record["current"], True)
        except (AttributeError, LookupError, TypeError, ValueError):
            self.places = []
        self.seen = 0
        self.save(None)

    def tick(self) -> None:
        (loop, answered), before, now = self.last_answer, self.usage, Usage()
        self.usage = now
        is_silent = loop is not None and now.at - answered > 2 * TICK_SECONDS
        # After a freeze, the loop may answer before the observer runs again.
        has_missed_stall = answered - before.at > TICK_SECONDS + LATE_SECONDS and loop is not None
        if has_missed_stall:
            self.add(take_sample(self.main, before, now), now.at - before.at)
        if answered != self.seen:
            samples, self.samples = self.samples, {}
            seconds, self.seen = answered - (self.seen or answered), answered
            if loop is not None:
                loop.call_soon_threadsafe(self.answer)
            if samples and seconds >= STALL_SECONDS:
                self.places = with_stall(self.places, summary(samples, seconds))
                self.save(None)
        if is_silent and not has_missed_stall:
            self.add(take_sample(self.main, before, now), now.at - before.at)
            if now.at - answered >= STALL_SECONDS and now.at - self.saved >= SAVE_SECONDS:
                self.save(summary(self.samples, now.at - answered))

    def add(self, sample: Sample, seconds: float) -> None:
        if sample not in self.samples and len(self.samples) >= MAX_SAMPLES:
            del self.samples[min(self.samples, key=self.samples.__getitem__)]
        self.samples[sample] = self.samples.get(sample, 0) + seconds

    def save(self, current: Stall | None) -> None:
        try:
            write_record(self.path, {"pid": os.getpid(), "places": self.places, "current": current})
        finally:
            # A slow disk must not look like a frozen machine.
            self.usage, self.saved = Usage(), time.monotonic()
