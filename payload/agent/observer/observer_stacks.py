"""Samples the stacks and the CPU times of this process's threads. It reads no variable."""

from __future__ import annotations

import gc
import os
import sys
import time

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import FrameType
    from typing import Tuple

    # A frame is a function, a file and a line. A library's frame has a dotted name and no file.
    Frame = Tuple[str, str, int]
    Stack = Tuple[Frame, ...]

MAX_FRAMES, MAX_NAME = 12, 100
LIBRARY_FOLDER = os.path.dirname(os.__file__) + "/"
# A thread is taken to be waiting if its innermost function uses one of these names.
WAITING_CALLS = {"accept", "acquire", "poll", "recv", "recv_into", "select", "sleep", "wait"}


def describe_frame(frame: FrameType) -> Frame:
    name, path = frame.f_code.co_name, frame.f_code.co_filename
    if path.startswith((LIBRARY_FOLDER, "<")) or "-packages/" in path:
        return f"{frame.f_globals.get('__name__')}.{name}"[-MAX_NAME:], "", 0
    return name[:MAX_NAME], path.rpartition("/ai-service/")[2][-MAX_NAME:], frame.f_lineno or 0


def stack_of(frame: FrameType | None) -> Stack:
    """
    Lists the frames from the innermost one up to the event loop. Of several frames of libraries in
    a row, only the one that the program has called is kept. An idle loop has an empty stack.
    """
    frames: list[Frame] = []
    while frame is not None and len(frames) <= MAX_FRAMES:
        one = describe_frame(frame)
        if one[0] in ("asyncio.events._run", "asyncio.base_events.run_forever"):
            return tuple(frames) if one[0].endswith("._run") else ()
        if frames and not one[1] and not frames[-1][1]:
            frames.pop()
        frames.append(one)
        frame = frame.f_back
    return tuple(frames[:MAX_FRAMES])


def is_waiting(frame: FrameType) -> bool:
    code = frame.f_code
    # An idle worker of a thread pool waits in a method that is called `get`.
    return code.co_name == "_worker" or not WAITING_CALLS.isdisjoint(code.co_names)


def take_stacks(main: int, others: list[int]) -> tuple[Stack, int | None, Stack]:
    """Returns the main thread's stack, and the first working thread of `others` with its stack."""
    # In Python 3.11, a garbage collection inside `_current_frames` can deadlock the process.
    pauses_collector = sys.version_info[:2] == (3, 11) and gc.isenabled()
    if pauses_collector:
        gc.disable()
    try:
        frames = sys._current_frames()
        found = [one for one in others if one in frames]
        other = next(
            (one for one in found if len(others) == 1 or not is_waiting(frames[one])), None
        )
        stacks = stack_of(frames.get(main)), other, stack_of(frames[other]) if other else ()
        # The frames include this one, so they would keep themselves and the program's data alive.
        frames.clear()
        return stacks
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
