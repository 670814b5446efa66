"""
Types lines into a real shell, and presses Tab after each. Prints the completed lines as JSON.
Usage: pressTab.py SHELL SETUP LINE... The set-up binds Ctrl-T to write the line to `typed`.
"""

import json
import os
import pathlib
import pty
import select
import sys
import time

shell, setup, *lines = sys.argv[1:]
pid, terminal = pty.fork()
if pid == 0:
    os.execvp("sh", ["sh", "-c", "exec " + shell])


def press(keys):
    typed, screen, deadline = pathlib.Path("typed"), b"", time.monotonic() + 100
    os.write(terminal, keys.encode())
    while not (typed.exists() and typed.read_text().endswith("\n")):
        if time.monotonic() > deadline:
            sys.exit(f"no answer to {keys!r}: {screen!r}")
        if select.select([terminal], [], [], 0.05)[0]:
            screen += os.read(terminal, 65536)
    text = typed.read_text().strip()
    typed.unlink()
    return text


try:
    press(f"{setup}; echo > typed\n")
    print(json.dumps([press(f"{line}\t\x14") for line in lines]))
finally:
    os.kill(pid, 9)
