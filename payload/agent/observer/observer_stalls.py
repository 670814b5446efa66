"""Pings the main thread's event loop, samples it while it does not answer, and keeps the record."""

from __future__ import annotations

import os
import time

from agent.observer.observer_files import read_record, write_record
from agent.observer.observer_gil import LATE_SECONDS, TICK_SECONDS, UNEXPLAINED, Usage, take_sample
from agent.observer.observer_stacks import NO_TRACE

TYPE_CHECKING = False
if TYPE_CHECKING:
    from asyncio import AbstractEventLoop
    from typing import Any, Mapping, TypedDict

    from agent.observer.observer_gil import Sample
    from agent.observer.observer_stacks import Stack

    class Stall(TypedDict):
        at: int
        seconds: int
        percent: int  # This share of the samples was in the named function.
        cause: str
        stack: Stack
        thread: str
        threadStack: Stack
        named: int  # The place is named after this frame of the stack that `place_of` chooses.

    class Place(Stall, total=False):
        """Is a code location that stalls, with its last stall's time and its longest's stacks."""

        firstAt: int
        hours: list[list[int]]  # Each row has an hour, its count of stalls, and the longest.
        fatalAt: int
        long: list[int]  # This is the time and the length of the last long stall.


STALL_SECONDS, SAVE_SECONDS, LONG_SECONDS = 3, 2, 60
MAX_PLACES, MAX_SAMPLES, HOURS = 16, 500, 24
# A function that has filled less of a thread pool than this is not blamed for it.
MIN_POOL_PERCENT = 25
# A loop that stalls again within this many seconds may still be in the same stall.
PART_GAP_SECONDS = 1


def place_of(stall: Mapping[str, Any]) -> tuple[str, str, str, str]:
    """
    Identifies a place by the cause, the named function, its file, and the function that it has
    called. Line numbers are left out, because other commits move them.
    """
    frames = stall["threadStack" if stall["cause"] in ("starved", "pool") else "stack"]
    if not frames:
        return stall["cause"], "", "", ""
    # Before 0.12.0, the observer named the program's innermost function, without its call.
    innermost = next((index for index, one in enumerate(frames) if one[1]), 0)
    function, file, _ = frames[stall.get("named", innermost)]
    call = frames[stall["named"] - 1][0] if stall.get("named") else ""
    return stall["cause"], function, file, call


def with_stall(
    places: list[Place], stall: Stall, is_fatal: bool = False, started: float = 0
) -> list[Place]:
    """Adds a stall to its place. `started` is the start of the process that runs now."""
    at, seconds = stall["at"], stall["seconds"]
    first: Place = {**stall, "firstAt": at - seconds}
    known = next((one for one in places if place_of(one) == place_of(stall)), first)
    hours = {hour: counts for hour, *counts in known.get("hours", []) if hour > at // 3600 - HOURS}
    is_longest = all(seconds >= longest for _, longest in hours.values())
    count, longest = hours.get(at // 3600, (0, 0))
    hours[at // 3600] = [count + 1, max(longest, seconds)]
    place: Place = {**known, **stall} if is_longest else {**known, "at": at, "seconds": seconds}
    place["hours"] = [[hour, *counts] for hour, counts in hours.items()][-HOURS:]
    if is_fatal:
        place["fatalAt"] = at
    if seconds >= LONG_SECONDS:
        place["long"] = [at, seconds]

    def dispensability(one: Place) -> tuple[bool, bool, int]:
        """Expired places go first, then those that earlier processes survived, then the short."""
        is_earlier = one["at"] < started and "fatalAt" not in one
        return at - one["at"] > HOURS * 3600, is_earlier, -max(row[2] for row in one["hours"])

    others = sorted((one for one in places if one is not known), key=dispensability)
    return [place, *others[: MAX_PLACES - 1]]


def stall_of(sample: Sample, seconds: float = 0, percent: float = 0) -> Stall:
    cause, (stack, named), thread, (thread_stack, thread_named) = sample
    return {
        "at": int(time.time()),
        "seconds": round(seconds),
        "percent": round(percent),
        "cause": cause,
        "stack": stack,
        "thread": thread,
        "threadStack": thread_stack,
        "named": thread_named if cause in ("starved", "pool") else named,
    }


def summary(samples: dict[Sample, float], seconds: float) -> Stall:
    """Names a stall after its heaviest function and that one's heaviest call, by sample weight."""
    # A thread that has kept the GIL may move on before the observer runs, so one sighting counts.
    has_seen_holder = any(one[0] == "starved" for one in samples)
    explained = [one for one in samples if one != UNEXPLAINED or not has_seen_holder]

    def heaviest(among: list[Sample], parts_of_place: int) -> list[Sample]:
        groups: dict[object, list[Sample]] = {}
        for one in among:
            groups.setdefault(place_of(stall_of(one))[:parts_of_place], []).append(one)
        return max(groups.values(), key=lambda group: sum(samples[one] for one in group))

    of_function = heaviest(explained, 3)
    percent = 100 * sum(samples[one] for one in of_function) / sum(samples.values())
    sample = max(heaviest(of_function, 4), key=samples.__getitem__)
    if sample[0] == "pool" and percent < MIN_POOL_PERCENT:
        sample = "pool", NO_TRACE, "", NO_TRACE
    return stall_of(sample, seconds, percent)


def are_one_stall(*parts: dict[Sample, float]) -> bool:
    """
    Tells whether parts that follow each other have one cause. A thread that keeps the GIL in
    several calls lets the loop answer between them, and may move on before a part is sampled.
    """
    places = {place_of(summary(part, 0)) for part in parts}
    no_place = place_of(stall_of(UNEXPLAINED))
    return no_place in places and all(one == no_place or one[0] == "starved" for one in places)


class StallRecord:
    """Collects the samples of the current stall, and keeps the places in a file."""

    def __init__(self, path: str) -> None:
        self.path, self.started, self.saved = path, int(time.time()), time.monotonic()
        self.samples: dict[Sample, float] = {}
        self.places: list[Place] = []

    def begin(self) -> None:
        """Takes over the record. If it has a current stall, the last process has ended in that."""
        record = read_record(self.path)
        try:
            self.places = record.get("places", [])
            # Adding an empty stall shows whether the record is usable.
            with_stall(self.places, stall_of(("", NO_TRACE, "", NO_TRACE)))
            if record.get("current"):
                self.places = with_stall(self.places, record["current"], True)
        except (AttributeError, LookupError, TypeError, ValueError):
            self.places = []
        self.save(None)

    def tick(self) -> None:
        raise NotImplementedError

    def add(self, sample: Sample, weight: float) -> None:
        if sample not in self.samples and len(self.samples) >= MAX_SAMPLES:
            del self.samples[min(self.samples, key=self.samples.__getitem__)]
        self.samples[sample] = self.samples.get(sample, 0) + weight

    def save_lasting_stall(self, seconds: float) -> None:
        if seconds >= STALL_SECONDS and time.monotonic() - self.saved >= SAVE_SECONDS:
            self.save(summary(self.samples, seconds))

    def end_stall(self, seconds: float) -> None:
        samples, self.samples = self.samples, {}
        if samples and seconds >= STALL_SECONDS:
            self.places = with_stall(self.places, summary(samples, seconds), started=self.started)
            self.save(None)

    def save(self, current: Stall | None) -> None:
        self.saved = time.monotonic()
        write_record(self.path, {"pid": os.getpid(), "places": self.places, "current": current})


class StallWatch(StallRecord):
    """The main thread calls `follow` and `answer`. All else runs in the observer's thread."""

    def __init__(self, path: str, main: int) -> None:
        super().__init__(path)
        self.main, self.seen = main, 0.0
        self.usage: Usage | None = None
        # This has the last stall's end, length and samples, and the places as they were before it.
        self.last_part: tuple[float, float, dict[Sample, float], list[Place]] | None = None
        self.follow(None)

    def follow(self, loop: AbstractEventLoop | None) -> None:
        # One tuple keeps the other thread from pairing a loop with the answer of another.
        self.last_answer = loop, time.monotonic()

    def answer(self) -> None:
        self.follow(self.last_answer[0])

    def tick(self) -> None:
        (loop, answered), now = self.last_answer, Usage(self.usage)
        before, self.usage = self.usage or now, now
        is_silent = loop is not None and now.at - answered > 2 * TICK_SECONDS
        # After a freeze, the loop may answer before the observer runs again.
        has_missed_stall = answered - before.at > TICK_SECONDS + LATE_SECONDS and loop is not None
        # The sample is taken before any I/O, during which the other threads would move on.
        sample = take_sample(self.main, before, now) if is_silent or has_missed_stall else None
        if sample and has_missed_stall:
            self.add(sample, now.at - before.at)
        if answered != self.seen:
            seconds, self.seen = answered - (self.seen or answered), answered
            if loop is not None:
                loop.call_soon_threadsafe(self.answer)
            self.end_stall(seconds)
        if sample and not has_missed_stall:
            self.add(sample, now.at - before.at)
            self.save_lasting_stall(now.at - answered)

    def end_stall(self, seconds: float) -> None:
        """Records a stall, in place of its earlier part if one of the two has no place."""
        if self.samples and self.last_part:
            ended, earlier_seconds, earlier, places = self.last_part
            is_adjacent = self.seen - seconds - ended < PART_GAP_SECONDS
            if is_adjacent and are_one_stall(earlier, self.samples):
                self.places, seconds = places, seconds + earlier_seconds
                for sample, weight in earlier.items():
                    self.add(sample, weight)
        if self.samples:
            self.last_part = self.seen, seconds, self.samples, self.places
        super().end_stall(seconds)

    def save(self, current: Stall | None) -> None:
        try:
            super().save(current)
        finally:
            # A slow disk must not look like a frozen machine.
            self.usage = Usage(self.usage)
