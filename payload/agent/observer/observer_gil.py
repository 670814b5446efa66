"""
Finds out what keeps the event loop from answering: its own code, a thread that holds the GIL, or a
frozen machine.

The observer needs the GIL too, so it runs only when a long call in C has just returned. The thread
that has made that call is still on its line. The others have not moved since they released the GIL.
"""

from __future__ import annotations

import dis
import functools
import resource
import time

from agent.observer.observer_stacks import NO_TRACE, cpu_by_thread, read_frames, trace_of

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import CodeType
    from typing import Collection, Tuple

    from agent.observer.observer_stacks import Trace

    # A sample has the cause, the loop's trace, and the name and the trace of another thread.
    Sample = Tuple[str, Trace, str, Trace]

UNEXPLAINED: Sample = "unseen", NO_TRACE, "", NO_TRACE
TICK_SECONDS = 0.25
# A tick is on time, delayed or late, by how much longer than its sleep it has taken.
ON_TIME_SECONDS, DELAYED_SECONDS, LATE_SECONDS = 0.02, 0.1, 1
# A thread or a process is busy from this share of a core.
BUSY_LOAD = 0.1
# A thread that waits for the GIL wakes up 200 times a second, and a frozen one never does.
GIL_WAKEUPS_PER_SECOND = 40
# Those wake-ups cost this share of a core at least. A tick and a page fault cost less than these.
GIL_WAIT_LOAD, TICK_CPU_SECONDS, PAGE_FAULT_CPU_SECONDS = 0.0003, 0.001, 0.0001
# A line that has one of these names, methods or instructions is taken to release the GIL.
RELEASES_GIL = {
    *("_os", "_socket", "_sqlite3", "_time", "io", "os", "posix", "sqlite3", "time"),
    *("open", "print", "scandir", "sleep", "stat", "work_queue"),
    *(".acquire", ".control", ".poll", "._poll", ".select", "._select", ".wait"),
    *("._accept", ".connect", ".do_handshake", ".recv", ".recv_into", ".send", ".sendall"),
    *(".close", ".flush", ".read", ".readinto", ".readline", ".write"),
    *(".commit", ".execute", ".executemany", ".fetchall", ".fetchone"),
    *("BEFORE_WITH", "LOAD_SPECIAL", "SETUP_WITH"),
}


@functools.lru_cache(maxsize=256)
def releases_gil(code: CodeType, line: int) -> bool:
    """Guesses from its bytecode whether a line waits for a lock, a timer or I/O."""
    starts, current = dict(dis.findlinestarts(code)), None
    names = set()
    for step in dis.get_instructions(code):
        current = starts.get(step.offset, current)
        if current == line:
            dot = "." if step.opname in ("LOAD_ATTR", "LOAD_METHOD") else ""
            is_name = step.opname.startswith("LOAD_") and step.opname != "LOAD_CONST"
            names |= {step.opname, f"{dot}{step.argval}" if is_name else ""}
    return not RELEASES_GIL.isdisjoint(names)


def positions_of(threads: Collection[int]) -> dict[int, tuple[int, int]]:
    return read_frames(threads, lambda frame: (id(frame.f_code), frame.f_lasti))


class Usage:
    """Holds what the process has used up to one moment, and which threads are parked."""

    def __init__(self, before: Usage | None = None) -> None:
        import threading

        usage = resource.getrusage(resource.RUSAGE_SELF)
        # A thread that is just starting has no ID yet, and may get one at any moment.
        threads = {ident: one for one in threading.enumerate() if (ident := one.ident)}
        self.at, self.cpu = time.monotonic(), usage.ru_utime + usage.ru_stime
        self.own_cpu, self.page_faults = time.thread_time(), usage.ru_majflt
        # Waits for swapped pages also count as context switches.
        self.wakeups = usage.ru_nvcsw - 2 * usage.ru_majflt
        self.names = {ident: one.name[:60] for ident, one in threads.items()}
        self.threads = cpu_by_thread({ident: one.native_id for ident, one in threads.items()})
        self.positions = positions_of(threads)
        # A thread is parked if it has stood still while the GIL was free, and has not moved since.
        self.parked: set[int] = set()
        if before:
            still = {ident for ident, _ in self.positions.items() & before.positions.items()}
            is_on_time = 0 <= self.at - before.at - TICK_SECONDS < ON_TIME_SECONDS
            self.parked = still if is_on_time else still & before.parked


def has_waited_for_gil(before: Usage, now: Usage) -> bool:
    """Tells a wait for the GIL from a freeze. macOS shows the wake-ups only as CPU time."""
    elapsed = now.at - before.at
    if now.wakeups - before.wakeups >= elapsed * GIL_WAKEUPS_PER_SECOND:
        return True
    other_cpu = TICK_CPU_SECONDS + (now.page_faults - before.page_faults) * PAGE_FAULT_CPU_SECONDS
    return now.own_cpu - before.own_cpu > other_cpu + elapsed * GIL_WAIT_LOAD


def busiest_thread(before: Usage, now: Usage) -> int | None:
    """Returns the busy thread that has used the most CPU, where the system tells that."""
    used = {one: cpu - before.threads.get(one, 0) for one, cpu in now.threads.items()}
    busy = [one for one in used if used[one] > (now.at - before.at) * BUSY_LOAD]
    return max(busy, key=used.__getitem__) if busy else None


def without_bystanders(suspects: list[int], now: Usage) -> list[int]:
    """Releases the GIL for a moment. If it stays free, the thread that had it has moved on."""
    began = time.monotonic()
    time.sleep(DELAYED_SECONDS / 2)
    if time.monotonic() - began > DELAYED_SECONDS:
        return suspects
    later = positions_of(suspects)
    return [one for one in suspects if later.get(one) != now.positions.get(one)]


def find_holder(main: int, suspects: dict[int, Trace], busiest: int | None) -> int | None:
    """Returns the thread that has held the GIL, or None if it may have been any of several."""
    if busiest in (main, *suspects) or not suspects:
        return busiest
    # Threads that do the same work, such as the games of an evaluation, count as one.
    tasks = {stack and stack[named][:2] for stack, named in suspects.values()}
    return min(suspects) if len(tasks) == 1 else None


def take_sample(main: int, before: Usage, now: Usage) -> Sample:
    """Says what has kept the loop from answering between two ticks."""
    elapsed = now.at - before.at
    delay, is_busy = elapsed - TICK_SECONDS, now.cpu - before.cpu > elapsed * BUSY_LOAD
    if delay > LATE_SECONDS and not is_busy and not has_waited_for_gil(before, now):
        return "frozen", NO_TRACE, "", NO_TRACE

    busiest = busiest_thread(before, now)
    active = {one for one in now.names if one not in now.parked or one == busiest}
    seen = read_frames({main, *active}, lambda at: (trace_of(at), at.f_code, at.f_lineno))
    suspects = [one for one in active & seen.keys() if not releases_gil(*seen[one][1:])]
    if suspects and delay > DELAYED_SECONDS:
        suspects = without_bystanders(suspects, now)
    holder = find_holder(main, {one: seen[one][0] for one in suspects}, busiest)
    loop = seen[main][0]

    # A loop that was parked before the delays began is blocked, whoever holds the GIL now.
    lacks_gil = main not in now.parked and delay > (DELAYED_SECONDS if suspects else LATE_SECONDS)
    if loop != NO_TRACE and not lacks_gil:
        cause, other = "blocked", busiest
    elif holder == main:
        cause, other = "unseen" if delay > LATE_SECONDS or loop == NO_TRACE else "blocked", None
    elif holder in seen:
        cause, other = "starved", holder
    else:
        return UNEXPLAINED
    if other is None or other == main or other not in seen:
        return cause, loop, "", NO_TRACE
    return cause, loop, now.names[other], seen[other][0]
