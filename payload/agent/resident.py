"""
Runs the agent as a fork server on one SSH session, so that its code is loaded only once.

A request is one line on stdin: the command's name (`phase`), its time limit in seconds, and its
JSON input. The phase `facts` is the read-only probe; the others change the host. Output is framed
by `BEGIN` and `END`, and a request without `BEGIN` was not run. See components/ssh/resident.ts.
"""

from __future__ import annotations

import gc
import io
import json
import os
import signal
import sys

BEGIN, END = b"\0begin\n", b"\0end %d\n"
# The agent exits when idle, because a session with a broken connection can stay open for hours.
IDLE_SECONDS = 300
# The seconds between SIGTERM and SIGKILL after a timeout, for the probe and for other phases.
PROBE_GRACE, PHASE_GRACE = 2, 10
# A timeout is reported with the same exit code that timeout(1) uses.
OUT_OF_TIME = 124


def next_command(packed: str) -> str:
    """Forks per request, and returns its phase in the child only. `packed` is the agent's file."""
    folder = os.path.dirname(packed)
    loaded_from = file_stamps([packed, sys.executable])
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    while True:
        signal.signal(signal.SIGALRM, lambda number, frame: os._exit(0))
        signal.alarm(IDLE_SECONDS)
        line = sys.stdin.readline()
        signal.alarm(0)
        # Exit at the end of the input, or if Python or the agent has been upgraded on disk.
        if not line.endswith("\n") or file_stamps([packed, sys.executable]) != loaded_from:
            os._exit(0)
        phase, seconds, request = line.split(" ", 2)
        if phase != "facts":
            load_phases()
        gc.freeze()
        send(BEGIN)
        child = os.fork()
        if child == 0:
            become_command(folder, phase, request)
            return phase
        send(trailer(phase, wait(child, int(seconds), phase)))


def file_stamps(paths: list[str]) -> list[tuple[int, int]]:
    return [(info.st_ino, info.st_mtime_ns) for info in map(os.stat, filter(os.path.exists, paths))]


def send(data: bytes) -> None:
    try:
        os.write(1, data)
    except OSError:
        # The session has ended.
        os._exit(0)


def load_phases() -> None:
    """Imports what the phases need before the fork, so that no child has to."""
    import glob  # noqa: F401
    import shutil  # noqa: F401
    import subprocess  # noqa: F401

    from agent.pending import switch  # noqa: F401
    from agent.phases import activate, join, prepare, rollback  # noqa: F401


def become_command(folder: str, phase: str, request: str) -> None:
    """Makes the child look like an agent that was started for this command alone."""
    os.setpgid(0, 0)
    signal.signal(signal.SIGALRM, signal.SIG_DFL)
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    sys.stdin = io.StringIO(request)
    sys.argv[0] = folder
    if phase != "facts":
        gc.enable()
        set_process_title(["python3", folder, phase])


def set_process_title(words: list[str]) -> None:
    """Overwrites the command line that `ps` shows, where the kernel allows that."""
    try:
        with open("/proc/self/stat", "rb") as stat:
            start, end = map(int, stat.read().rpartition(b")")[2].split()[45:47])
        with open("/proc/self/mem", "r+b", 0) as memory:
            memory.seek(start)
            memory.write("\0".join(words).encode()[: end - start - 1].ljust(end - start, b"\0"))
    except (OSError, ValueError):
        pass


def wait(child: int, seconds: int, phase: str) -> int:
    """Returns the child's exit code. The time limit also holds after the session has ended."""
    signals = [signal.SIGTERM, signal.SIGKILL]

    def kill_child(number: int, frame: object) -> None:
        try:
            os.killpg(child, signals.pop(0))
        except ProcessLookupError:
            return
        if signals:
            signal.alarm(PROBE_GRACE if phase == "facts" else PHASE_GRACE)

    signal.signal(signal.SIGALRM, kill_child)
    signal.alarm(seconds)
    status = os.waitpid(child, 0)[1]
    signal.alarm(0)
    if signal.SIGTERM not in signals:
        return OUT_OF_TIME
    return 128 + os.WTERMSIG(status) if os.WIFSIGNALED(status) else os.WEXITSTATUS(status)


def trailer(phase: str, code: int) -> bytes:
    """Returns the `END` marker, preceded by a JSON error result if a non-probe phase crashed."""
    if phase == "facts" or code == 0:
        return END % code
    error = f"the agent ended with code {code} ({OUT_OF_TIME}: out of time)"
    verdict = json.dumps({"phase": phase, "ok": False, "error": error})
    return f"\n{verdict}\n".encode() + END % 0
