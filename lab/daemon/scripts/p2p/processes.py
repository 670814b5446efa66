"""Child processes and threads of the daemon."""

from __future__ import annotations

import asyncio
from pathlib import Path
from typing import Callable, TypeVar

Result = TypeVar("Result")


async def in_thread(function: Callable[..., Result], *arguments: object) -> Result:
    """Calls a function without blocking the event loop. Types are checked for Python 3.8."""
    return await asyncio.get_running_loop().run_in_executor(None, function, *arguments)


async def run_command(
    command: list[str], timeout: float | None = None, cwd: Path | None = None
) -> str | None:
    """Runs a command with the daemon's environment. Returns why it failed, or None.

    The process is killed when the timeout passes or the calling task is cancelled.
    """
    try:
        process = await asyncio.create_subprocess_exec(
            *command,
            cwd=cwd,
            stdin=asyncio.subprocess.DEVNULL,
            stdout=asyncio.subprocess.DEVNULL,
            stderr=asyncio.subprocess.PIPE,
        )
    except OSError as error:
        return f"{command[0]}: {error.strerror}"
    try:
        _, stderr = await asyncio.wait_for(process.communicate(), timeout)
    except asyncio.TimeoutError:
        return f"{command[0]} timed out"
    finally:
        if process.returncode is None:
            process.kill()
    if process.returncode == 0:
        return None
    message = " ".join(stderr.decode(errors="replace").split())
    return f"{command[0]} exited with {process.returncode}: {message}"
