"""
Measures the round trip to hosts until its input ends, and prints the milliseconds as a JSON list.

usage: round_trip.py ADDRESS ...

It connects to a closed port, so the host's kernel answers and no program there has to run.
"""

from __future__ import annotations

import itertools
import json
import select
import socket
import sys
import time

CLOSED_PORT = 1
PAUSE_SECONDS = 0.2
TIMEOUT_SECONDS = 2


def measure(address: str) -> float | None:
    """Returns the milliseconds until the host refuses the connection, or None if it is dead."""
    with socket.socket() as connection:
        connection.settimeout(TIMEOUT_SECONDS)
        began = time.monotonic()
        try:
            connection.connect((address, CLOSED_PORT))
        except ConnectionRefusedError:
            return (time.monotonic() - began) * 1000
        except OSError:
            pass
        return None


def main() -> None:
    samples = []
    for address in itertools.cycle(sys.argv[1:]):
        samples.append(measure(address))
        if select.select([sys.stdin], [], [], PAUSE_SECONDS)[0]:
            break
    json.dump([one for one in samples if one is not None], sys.stdout)


main()
