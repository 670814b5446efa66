"""Starts the training loop whenever none runs. The loop outlives the watchdog."""

from __future__ import annotations

import os
import socket
import subprocess
import sys
import time
from pathlib import Path

LOOP = Path(__file__).resolve().with_name("master_loop.py")
LOOP_PORT = 8790
CHECK_SECONDS, START_SECONDS = 3, 20


def main() -> None:
    variables = {**os.environ, "PYTHONPATH": "."}
    while True:
        with socket.socket() as probe:
            is_down = probe.connect_ex(("127.0.0.1", LOOP_PORT)) != 0
        if is_down:
            argv = [sys.executable, str(LOOP)]
            subprocess.Popen(argv, cwd=LOOP.parents[1], env=variables, start_new_session=True)
        time.sleep(START_SECONDS if is_down else CHECK_SECONDS)


if __name__ == "__main__":
    main()
