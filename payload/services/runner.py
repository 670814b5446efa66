"""
Runs the user-defined service that RINGRIFT_P2P_SERVICE names, as the current release describes it.

The runner stays the program's parent, because a starting daemon kills Python children of process 1
with a word such as `train` in their command line. The service's name could contain such a word, so
it is not passed as an argument. A `program` dict has the service's `argv` and `environment`.

A service that runs only on the leader has `program["leader"]`: the node's name, the path of the
list of nodes, and the forwarder's state folder. Such a service stops when another host takes over,
or when this host is "fenced": cut off for so long that its lease expires (leader/fence.py).
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import signal
import subprocess
import sys
import threading
import time
from typing import IO, Any

from agent.facts import code_faults
from agent.paths import CURRENT, SWITCH_JOURNAL, SWITCH_TRIAL
from agent.release import daemon_env
from agent.services import service_record
from agent.system import job_score, mounts
from forwarder import atomic
from forwarder.leader import fence, leader_start, start_hold, tenure
from forwarder.transfers import fatal_words
from services import family

UNIT_PREFIX = "ringrift-p2p-"
# Together these are less than the 20 s after which the supervisors kill the runner.
PROGRAM_STOP_SECONDS, FAMILY_STOP_SECONDS = 12, 4
POLL_SECONDS = 1
# The lease must be expired for this many polls, so that the forwarder can correct a clock jump.
FENCE_POLLS = 4
FENCED = "fenced by p2p:failover: this leader hears neither a quorum of the voters nor its standby"
TAIL_BYTES = 4096


class Stopped(BaseException):
    """Signals that the supervisor (such as systemd) has asked the runner to stop."""


def on_signal(_number: int, _frame: object) -> None:
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, signal.SIG_IGN)
    raise Stopped


def log(text: str) -> None:
    with contextlib.suppress(OSError):
        os.write(2, f"p2p-fleet: {text}\n".encode())


def record(name: str, state: str, **fields: object) -> None:
    """Records the service's state. A full disk does not stop the service."""
    value = {**service_record.load(name), "state": state, "since": time.time(), **fields}
    with contextlib.suppress(OSError):
        atomic.write_json(service_record.path_of(name), value, 0o600)


def is_switching() -> bool:
    """
    Tells whether a switch to another release is unfinished, so that files may be a mix of both. The
    deployment locks SWITCH_TRIAL once the new files are complete and programs may start.
    """
    try:
        with open(SWITCH_TRIAL, "rb") as stream:
            fcntl.flock(stream, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    except OSError:
        pass
    return os.path.exists(SWITCH_JOURNAL)


def successor(program: dict[str, Any]) -> str | None:
    """Returns the new leader if this is a leader-only service and this host was replaced."""
    return leader_start.successor(*program["leader"]) if program.get("leader") else None


def is_fenced(program: dict[str, Any]) -> bool:
    """Tells whether the service runs only on the leader, and the leader's lease has expired."""
    return bool(program.get("leader")) and fence.seconds_left(program["leader"][2]) <= 0


def why_not_yet(program: dict[str, Any]) -> str | None:
    """
    Returns why a leader's service must wait, or None. A new leader's data must be restored first.
    If the fleet has a standby (a backup of the leader), a peer must also have reported who leads.
    """
    if not program.get("leader") or successor(program):
        return None
    if is_fenced(program):
        return FENCED
    node, nodes_file, state = program["leader"]
    if start_hold.seconds_left(state):
        return "the services of the old leader may still run"
    if leader_start.term_to_restore(node, nodes_file, state) or tenure.is_restoring(state):
        return "the leader's data is not restored yet"
    is_unsure = tenure.has_standby(state) and not tenure.has_heard(state)
    return "no other node has said yet who leads" if is_unsure else None


def wait_for_leadership(name: str, program: dict[str, Any]) -> None:
    last_reason = None
    while why := why_not_yet(program):
        if why != last_reason:
            report_pause(name, "waiting", why)
        last_reason = why
        time.sleep(POLL_SECONDS)


def wait_for_release(name: str) -> tuple[dict[str, Any], dict[str, Any]]:
    """Waits for a completely installed release with this service. Returns it and the program."""
    is_reported = False
    while True:
        is_complete = not is_switching()
        with open(CURRENT + "/release.json", "rb") as stream:
            release = json.load(stream)
        programs = {one["name"]: one["program"] for one in release.get("services", [])}
        if is_complete and name in programs:
            return release, programs[name]
        if not is_reported:
            is_reported = True
            report_pause(name, "waiting", "a switch of releases is unfinished")
        time.sleep(POLL_SECONDS)


def report_pause(name: str, state: str, why: str) -> None:
    log(f"not running: {why}")
    record(name, state, why=why)


def copy_output(source: IO[bytes], tail: bytearray) -> None:
    """Copies the program's output to the supervisor's log, and keeps the last bytes in `tail`."""
    while data := os.read(source.fileno(), 65536):
        tail[:] = (tail + data)[-TAIL_BYTES:]
        with contextlib.suppress(OSError):
            while data:
                data = data[os.write(1, data) :]


def fatal_word_of(pid: int) -> str | None:
    """Returns the word in a process's command line for which the daemon would kill it, if any."""
    with contextlib.suppress(OSError), open(f"/proc/{pid}/cmdline", "rb") as stream:
        return fatal_words.find(os.fsdecode(stream.read()))
    return None


def describe(status: int, fatal_word: str | None = None) -> str:
    if status >= 0:
        return f"exited with status {status}"
    ending = f"was killed by signal {-status}"
    if -status != signal.SIGKILL:
        return ending
    if fatal_word:
        return f'{ending} (after 15 minutes, the daemon kills a command that has "{fatal_word}")'
    return f"{ending} (out of memory?)"


def watch(child: subprocess.Popen[bytes], program: dict[str, Any]) -> str | None:
    """
    Waits for the program to exit, and then stops its remaining processes. Returns a description of
    the exit, or None if the program was stopped because this host was replaced or fenced.
    """
    fenced_polls, fatal_word = 0, fatal_words.find(" ".join(program["argv"]))
    try:
        while successor(program) is None and fenced_polls < FENCE_POLLS:
            with contextlib.suppress(subprocess.TimeoutExpired):
                return describe(child.wait(POLL_SECONDS), fatal_word)
            # Read the command line again, because a wrapper script may have called exec.
            fatal_word = fatal_word or fatal_word_of(child.pid)
            fenced_polls = fenced_polls + 1 if is_fenced(program) else 0
        return None
    finally:
        child.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            child.wait(PROGRAM_STOP_SECONDS)
        family.end(FAMILY_STOP_SECONDS)


def conditional_env(program: dict[str, Any], folder: str) -> dict[str, str]:
    """Returns the environment variables of `unlessFault`, unless the code has the bug it names."""
    fault = program.get("unlessFault")
    if not fault:
        return {}
    try:
        if not code_faults.is_present(folder, fault):
            return dict(fault["environment"])
        why = f"has the fault {fault['id']}"
    except OSError as error:
        why = f"cannot be read: {error.strerror}"
    log(f"not setting {', '.join(fault['environment'])}, because {fault['file']} {why}")
    return {}


def run_once(name: str, release: dict[str, Any], program: dict[str, Any]) -> tuple[str | None, str]:
    """Runs the program. Returns the result of `watch`, and the last output without secrets."""
    tail = bytearray()
    try:
        secrets = daemon_env.secrets_of(release)
        plain = daemon_env.plain_variables(release, os.environ)
        own = {**program["environment"], family.VARIABLE: UNIT_PREFIX + name}
        folder = release["launch"]["workingDirectory"]
        child = subprocess.Popen(
            program["argv"],
            cwd=folder,
            env={**conditional_env(program, folder), **plain, **secrets, **own},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        )
    except OSError as error:
        return f"could not be started: {error.filename}: {error.strerror}", ""
    record(name, "running")
    reader = threading.Thread(target=copy_output, args=(child.stdout, tail), daemon=True)
    reader.start()
    try:
        ending = watch(child, program)
    finally:
        reader.join(1)
    output = bytes(tail).decode("utf-8", "replace")
    for value in secrets.values():
        output = output.replace(value, "[secret]") if len(value) >= 4 else output
    return ending, output


def run_with_lock(
    name: str, release: dict[str, Any], program: dict[str, Any]
) -> tuple[str | None, str]:
    with contextlib.ExitStack() as held:
        if program.get("leader"):
            # Hold this lock while running: a new leader waits for it before its final data copy.
            with contextlib.suppress(OSError):
                held.enter_context(tenure.hold_services_lock(program["leader"][2]))
        return (None, "") if successor(program) else run_once(name, release, program)


def serve(name: str) -> None:
    """Runs the program whenever allowed, until it exits. The supervisor handles restarts."""
    # Stop any processes that a killed runner has left behind.
    family.end(FAMILY_STOP_SECONDS)
    ending = None
    while ending is None:
        release, program = wait_for_release(name)
        job_score.set_own_score(release.get("manager"))
        folder = release["launch"]["workingDirectory"]
        if mounts.why_wait(folder):
            mounts.wait_for_mounts(folder, lambda why: report_pause(name, "waiting", why))
            continue
        if why_not_yet(program):
            wait_for_leadership(name, program)
            # Start over, because the release may have changed during the wait.
            continue
        if leader := successor(program):
            report_pause(name, "standby", f"{leader} leads now")
            # Sleep forever. If this host is made leader again, `pulumi up` restarts the runner.
            while True:
                signal.pause()
        ending, output = run_with_lock(name, release, program)
    log(f"the program {ending}")
    exits = [*service_record.recent_exits(service_record.load(name), time.time()), time.time()]
    record(name, "ended", exits=exits, ending=ending, output=output)


def main(_argv: list[str]) -> None:
    if os.getpgrp() != os.getpid():
        os.setpgrp()
    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, on_signal)
    try:
        serve(os.environ[family.VARIABLE][len(UNIT_PREFIX) :])
    except Stopped:
        family.end(1)
        return
    sys.exit(1)
