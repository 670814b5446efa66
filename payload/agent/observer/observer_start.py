"""Starts the observer's threads when the main thread first runs an event loop."""

from __future__ import annotations

import _thread
import contextlib
import fcntl
import os
import sys
import time

from agent.observer.observer_files import is_on
from agent.observer.observer_gil import TICK_SECONDS
from agent.observer.observer_memory import MemoryWatch
from agent.observer.observer_pool import POOL_TICK_SECONDS, PoolWatch
from agent.observer.observer_stalls import StallRecord, StallWatch

MEMORY_TICK_SECONDS, SWITCH_SECONDS = 1, 10


def keep_watching(watch: StallRecord | MemoryWatch, interval: float) -> None:
    """Runs a watch until the switch is turned off. No error reaches the program or its log."""
    with contextlib.suppress(BaseException), open(watch.path + ".lock", "w") as lock:
        # A second copy of the program waits here. Unlike flock, this lock stays out of forks.
        fcntl.lockf(lock, fcntl.LOCK_EX)
        step = watch.begin
        while is_on(os.path.dirname(watch.path)):
            for _ in range(int(SWITCH_SECONDS / interval)):
                with contextlib.suppress(Exception):
                    step()
                step = watch.tick
                time.sleep(interval)
        # A record that is left would claim that this process is still observed.
        os.unlink(watch.path)


def protect(folder: str) -> None:
    """Observes this process if the switch in `folder` is on, and keeps the records there."""
    if not is_on(folder):
        return
    import asyncio

    run = asyncio.BaseEventLoop.run_forever
    # Python reads a venv's .pth files twice.
    if run.__module__ == __name__:
        return
    is_daemon = sys.argv[0].endswith("p2p_orchestrator.py")
    owner = os.getpid(), _thread.get_ident()
    records = f"{folder}/{'daemon' if is_daemon else 'loop'}"
    stalls = StallWatch(records + ".json", owner[1])
    unstarted: list[tuple[StallRecord | MemoryWatch, float]] = [
        (stalls, TICK_SECONDS),
        (PoolWatch(records + "-pool.json", stalls), POOL_TICK_SECONDS),
    ]
    if is_daemon:
        unstarted.append((MemoryWatch(folder + "/memory.json"), MEMORY_TICK_SECONDS))

    def run_forever(self: asyncio.BaseEventLoop) -> None:
        if (os.getpid(), _thread.get_ident()) != owner or stalls.last_answer[0] is not None:
            return run(self)
        stalls.follow(self)
        # Python does not wait for these threads at its exit, and `threading` does not list them.
        with contextlib.suppress(MemoryError, RuntimeError):
            while unstarted:
                _thread.start_new_thread(keep_watching, unstarted.pop())
        try:
            return run(self)
        finally:
            stalls.follow(None)

    asyncio.BaseEventLoop.run_forever = run_forever  # type: ignore[method-assign]
