"""One job of launchd's system domain."""

from __future__ import annotations

import os
import plistlib
import time

from agent.journal import Failed
from agent.system import files, shell

JOBS = "/Library/LaunchDaemons"
PREFIX = "com.ringrift.p2p-"
# launchd kills a job at most 60 s after SIGTERM (p2p:stopSeconds).
STOP_SECONDS = 80


class Job:
    def __init__(self, name: str) -> None:
        self.target = f"system/{PREFIX}{name}"
        self.path = f"{JOBS}/{PREFIX}{name}.plist"

    def is_loaded(self) -> bool:
        return bool(shell.run(["launchctl", "print", self.target], quiet=True)[0] == 0)

    def write(self, text: str) -> bool:
        """Returns whether the job's file has changed."""
        job = plistlib.loads(text.encode())
        # The job's user may not make files in the logs' folder.
        if not os.path.exists(job["StandardOutPath"]):
            files.make_dirs(os.path.dirname(job["StandardOutPath"]))
            files.write(job["StandardOutPath"], b"", 0o640, job["UserName"])
        os.chown(job["StandardOutPath"], shell.account(job["UserName"]).pw_uid, -1)
        return files.put(self.path, text) is not None

    def restart(self) -> tuple[str, str]:
        """launchd reads a job's file only when the job is loaded."""
        before = "loaded" if self.stop() else "not loaded"
        shell.must(["launchctl", "enable", self.target])
        shell.must(["launchctl", "bootstrap", "system", self.path])
        return before, "started"

    def stop(self) -> bool:
        """Returns whether it was loaded. `bootout` may return before the process has ended."""
        if not self.is_loaded():
            return False
        shell.run(["launchctl", "bootout", self.target])
        end = time.monotonic() + STOP_SECONDS
        while self.is_loaded():
            if time.monotonic() > end:
                raise Failed(f"{self.target} did not stop within {STOP_SECONDS} s")
            time.sleep(0.5)
        return True

    def remove(self) -> tuple[str, str] | None:
        was_loaded = self.stop()
        return ("present", "absent") if files.put_back(self.path) or was_loaded else None
