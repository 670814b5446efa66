"""
Unpacks a node's folder from the last line of stdin, runs its installer with this program's
arguments, and removes the folder. Only root can enter it meanwhile.
"""

from __future__ import annotations

import base64
import fcntl
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import zlib

# Only root can write in its home, so nobody can replace a folder there.
HOME = os.path.expanduser("~root")
PREFIX = ".p2p-fleet-node-"


def unpack(packed: bytes, place: str) -> None:
    for name, file in json.loads(zlib.decompress(base64.b64decode(packed)))["files"].items():
        path = os.path.join(place, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "wb") as stream:
            stream.write(file["text"].encode())


def main() -> int:
    # If sudo did not need the password, that is still the first line.
    packed = sys.stdin.buffer.read().splitlines()[-1]
    os.umask(0o077)
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    fcntl.flock(os.open(HOME, os.O_RDONLY), fcntl.LOCK_EX)
    # A power cut may have left a folder behind.
    for name in os.listdir(HOME):
        if name.startswith(PREFIX):
            shutil.rmtree(os.path.join(HOME, name))
    with tempfile.TemporaryDirectory(prefix=PREFIX, dir=HOME) as place:
        unpack(packed, place)
        # The output is collected, so that a lost connection does not end the installer.
        done = subprocess.run(["sh", place + "/install.sh", *sys.argv[1:]], capture_output=True)
    sys.stdout.buffer.write(done.stdout)
    sys.stderr.buffer.write(done.stderr)
    return done.returncode


if __name__ == "__main__":
    sys.exit(main())
