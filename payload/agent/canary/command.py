"""Runs `p2p:rollout.canaryCommand`, the user's own test of a newly started daemon release."""

from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import threading
from typing import IO

from agent.journal import Failed, say
from agent.machine import inspection
from agent.release import daemon_env
from agent.release.content import Release
from agent.system import causes, redaction, shell

TAIL_BYTES = 1 << 16
LOGGED_CHARACTERS = 4000


def read_tail(source: IO[bytes], tail: bytearray) -> None:
    with source:
        while part := os.read(source.fileno(), TAIL_BYTES):
            tail.extend(part)
            del tail[:-TAIL_BYTES]


def start(argv: list[str], release: Release, daemon_pid: int) -> subprocess.Popen[bytes]:
    """Starts the command in a new session, with the daemon's user, folder and environment."""
    user = shell.account(release["user"])
    inherited = dict(one.split("=", 1) for one in inspection.environ_of(daemon_pid) if "=" in one)
    try:
        return subprocess.Popen(
            argv,
            cwd=release["launch"]["workingDirectory"],
            env={
                **daemon_env.plain_variables(dict(release), inherited),
                **daemon_env.secrets_of(dict(release)),
            },
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            start_new_session=True,
            preexec_fn=None if user.pw_uid == os.geteuid() else lambda: shell.become(user),
        )
    except OSError as error:
        raise Failed(f"{argv[0]} could not be started: {error.strerror}") from error


def run(argv: list[str], seconds: int, release: Release, daemon_pid: int) -> None:
    """Raises Failed unless the command exits with 0 in time. Kills any children it leaves."""
    child, tail = start(argv, release, daemon_pid), bytearray()
    reader = threading.Thread(target=read_tail, args=(child.stdout, tail), daemon=True)
    reader.start()
    try:
        code: int | None = child.wait(seconds)
    except subprocess.TimeoutExpired:
        code = None
    finally:
        with contextlib.suppress(OSError):
            os.killpg(child.pid, signal.SIGKILL)
        reader.join(1)
        child.poll()
    output = redaction.redact(tail.decode("utf-8", "replace"), redaction.secrets_of(release))
    say("the canary command printed:", output[-LOGGED_CHARACTERS:])
    if code is None:
        raise Failed(f"it did not end within {seconds} s (p2p:rollout.canaryCommandSeconds)")
    if code != 0:
        ending = causes.killed_by(-code) if code < 0 else f"exit code {code}"
        raise Failed(": ".join(filter(None, [ending, shell.last_words(output)])))
