"""
Tries the daemon's folders from a launchd job. macOS keeps such a job out of external volumes and
of folders such as Documents until a person allows it, although a login may read them.
"""

from __future__ import annotations

import contextlib
import json
import os
import plistlib
import tempfile
import time

from node_folder import NodeFolder

from agent.macos import launchctl
from agent.system import files, mounts, shell

LABEL = "com.ringrift.p2p-check"
SECONDS = 60
# The real jobs start as scripts too. macOS may look the grant up for sh, or for Python.
STARTER = b'#!/bin/sh\nexec "$@"\n'
READER = """
import json, os, sys
refused = {}
for path in sys.argv[1:]:
    try:
        os.scandir(path).close()
    except PermissionError as error:
        refused[path] = error.strerror
    except OSError:
        pass
print(json.dumps(refused))
"""


def folders_of(folder: NodeFolder) -> list[str]:
    checkout = folder.prepare["aiServicePath"]
    written = [f"{checkout}/{name}" for name in mounts.WRITTEN_FOLDERS]
    links = [one.path for top in written for one in mounts.list_folder(top) if one.is_symlink()]
    paths = [checkout, *written, *links, *folder.manifest["storagePaths"]]
    return sorted(set(map(os.path.realpath, paths)))


def refusals(python: str, user: str, paths: list[str]) -> dict[str, str]:
    """Returns the error for each folder that a job of this user cannot read."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as place:
        os.chmod(place, 0o711)
        answer, path = f"{place}/answer", f"{place}/{LABEL}.plist"
        script = place + "/run"
        with open(script, "wb") as stream:
            stream.write(STARTER)
        os.chmod(script, 0o755)
        job = {
            "Label": LABEL,
            "ProgramArguments": [script, python, "-ISBc", READER, *paths],
            "UserName": user,
            "RunAtLoad": True,
            "StandardOutPath": answer,
        }
        os.close(os.open(answer, os.O_CREAT, 0o600))
        os.chown(answer, shell.account(user).pw_uid, -1)
        with open(path, "wb") as stream:
            plistlib.dump(job, stream)
        launchctl.unload("system/" + LABEL)
        try:
            shell.must(["launchctl", "bootstrap", "system", path])
            end = time.monotonic() + SECONDS
            while time.monotonic() < end and not launchctl.system_jobs().get(LABEL, (0, 0))[1]:
                time.sleep(0.2)
                with contextlib.suppress(ValueError):
                    return dict(json.loads(files.text_of(answer)))
            return {python: "the job gave no answer"}
        finally:
            launchctl.unload("system/" + LABEL)


def problems(folder: NodeFolder, python: str) -> list[str]:
    user = folder.prepare["python"]["user"]
    refused = refusals(python, user, folders_of(folder))
    listed = ", ".join(f"{path} ({error})" for path, error in list(refused.items())[:3])
    remedy = (
        f"if {user} can, give {os.path.realpath(python)} Full Disk Access in System Settings,"
        " under Privacy & Security, and again after each upgrade of Python. If that is not enough,"
        " give it to /bin/sh too, which starts the jobs"
    )
    return [f"a launchd job of {user} cannot read {listed}; {remedy}"] if refused else []
