"""
Unpacks a node's installation bundle from stdin into a temporary folder that only root can read,
runs its installer with this program's arguments, and removes the folder.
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


def unpack(packed: bytes, folder: str) -> None:
    for name, file in json.loads(zlib.decompress(base64.b64decode(packed)))["files"].items():
        path = os.path.join(folder, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "wb") as stream:
            stream.write(file["text"].encode())


def main() -> int:
    packed = sys.stdin.buffer.read()
    os.umask(0o077)
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))
    fcntl.flock(os.open(HOME, os.O_RDONLY), fcntl.LOCK_EX)
    # Remove any folders that a power cut has left behind.
    for name in os.listdir(HOME):
        if name.startswith(PREFIX):
            shutil.rmtree(os.path.join(HOME, name))
    with tempfile.TemporaryDirectory(prefix=PREFIX, dir=HOME) as folder:
        unpack(packed, folder)
        # The output is collected, so that a lost connection does not end the installer.
        done = subprocess.run(["sh", folder + "/install.sh", *sys.argv[1:]], capture_output=True)
    sys.stdout.buffer.write(done.stdout)
    sys.stderr.buffer.write(done.stderr)
    return done.returncode


if __name__ == "__main__":
    sys.exit(main())
