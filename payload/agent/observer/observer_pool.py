"""
Records what fills the event loop's default thread pool while calls wait for one of its threads.
The loop runs on meanwhile, but each `asyncio.to_thread` hangs. The pool is only read.
"""

from __future__ import annotations

import time

from agent.observer.observer_stacks import NO_TRACE, read_frames, trace_of
from agent.observer.observer_stalls import StallRecord, StallWatch

POOL_TICK_SECONDS = 1


def exhausted_workers(loop: object) -> list[int]:
    """Returns the threads of the default pool, if it can start no more and a call waits for one."""
    pool = getattr(loop, "_default_executor", None)
    if pool is None or pool._shutdown or pool._work_queue.empty():
        return []
    workers = [one.ident for one in list(pool._threads)]
    return workers if len(workers) >= pool._max_workers else []


class PoolWatch(StallRecord):
    def __init__(self, path: str, stalls: StallWatch) -> None:
        super().__init__(path)
        self.stalls = stalls
        self.exhausted_at: float | None = None

    def tick(self) -> None:
        (loop, answered), now = self.stalls.last_answer, time.monotonic()
        workers = exhausted_workers(loop)
        if not workers:
            self.end_stall(now - (self.exhausted_at or now))
            self.exhausted_at = None
        # While the loop itself is stalled, the pool may be a victim of the same cause.
        elif now - answered < POOL_TICK_SECONDS:
            self.exhausted_at = self.exhausted_at or now
            for trace in read_frames(workers, trace_of).values():
                self.add(("pool", NO_TRACE, "", trace), 1)
            self.save_lasting_stall(now - self.exhausted_at)
