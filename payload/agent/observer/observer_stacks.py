"""Samples the stacks and the CPU times of this process's threads. It reads no variable."""

from __future__ import annotations

import gc
import os
import sys
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import FrameType
    from typing import Callable, Collection, Tuple, TypeVar

    # A frame is a function, a file and a line. A library's frame has a dotted name and no file.
    Frame = Tuple[str, str, int]
    Stack = Tuple[Frame, ...]
    # A trace is a stack, and the index of the frame after which a stall is named.
    Trace = Tuple[Stack, int]
    Result = TypeVar("Result")

MAX_FRAMES, INNER_FRAMES, MAX_NAME = 12, 6, 100
LIBRARY_FOLDER = os.path.dirname(os.__file__) + "/"
# A stack ends where the event loop, a thread pool or a new thread has called the program.
ENTRIES = ("asyncio.events._run", "concurrent.futures.thread.run", "threading.run")
IDLE_LOOP = "asyncio.base_events.run_forever"
# These are `inspect.CO_COROUTINE` and `inspect.CO_ASYNC_GENERATOR`.
ASYNC_FLAGS = 0x80 | 0x200
NO_TRACE: Trace = (), 0


def describe_frame(frame: FrameType) -> Frame:
    name, path = frame.f_code.co_name, frame.f_code.co_filename
    if path.startswith((LIBRARY_FOLDER, "<")) or "-packages/" in path:
        return f"{frame.f_globals.get('__name__')}.{name}"[-MAX_NAME:], "", 0
    return name[:MAX_NAME], path.rpartition("/ai-service/")[2][-MAX_NAME:], frame.f_lineno or 0


def trace_of(frame: FrameType | None) -> Trace:
    """
    Lists the frames, the innermost first. Of several frames of libraries in a row, only the one
    that the program has called is kept. An idle loop has an empty stack.

    The named frame is the program's innermost coroutine, because the blocking call has to be moved
    out of that. In a stack without one, it is the program's outermost function.
    """
    frames: list[Frame] = []
    named, has_coroutine = 0, False
    while frame is not None and (one := describe_frame(frame))[0] not in ENTRIES:
        if one[0] == IDLE_LOOP:
            return NO_TRACE
        if frames and not one[1] and not frames[-1][1]:
            frames.pop()
        if one[1] and not has_coroutine:
            named, has_coroutine = len(frames), bool(frame.f_code.co_flags & ASYNC_FLAGS)
        frames.append(one)
        frame = frame.f_back
    if named >= MAX_FRAMES:
        # A deep stack loses its middle, so that the named frame and its call stay.
        frames[INNER_FRAMES : named - 1] = [("...", "", 0)]
        named = INNER_FRAMES + 2
    return tuple(frames[:MAX_FRAMES]), named


def read_frames(threads: Collection[int], read: Callable[[FrameType], Result]) -> dict[int, Result]:
    """Applies `read` to the innermost frame of each of these threads that still runs."""
    # In Python 3.11, a garbage collection inside `_current_frames` can deadlock the process.
    pauses_collector = sys.version_info[:2] == (3, 11) and gc.isenabled()
    if pauses_collector:
        gc.disable()
    try:
        frames = sys._current_frames()
        results = {one: read(frames[one]) for one in threads if one in frames}
        # The frames include this one, so they would keep themselves and the program's data alive.
        frames.clear()
        return results
    finally:
        if pauses_collector:
            gc.enable()


def cpu_by_thread(native_ids: dict[int, int | None]) -> dict[int, float]:
    """Returns each thread's CPU seconds. Only Linux tells them."""
    seconds = {}
    for ident, native_id in native_ids.items() if os.uname().sysname == "Linux" else ():
        try:
            # This is the ID of the thread's clock. `pthread_getcpuclockid` could crash the
            # process if the thread has just ended.
            seconds[ident] = time.clock_gettime(~(native_id or 0) << 3 | 6)
        except OSError:
            continue
    return seconds
