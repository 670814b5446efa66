"""Detects a GPU on this host. The daemon also detects it, whatever the inventory says."""

from __future__ import annotations

import os
import time

from agent.machine import gpu

# A driver may be installed or repaired later.
RETRY_SECONDS = 300


class GpuDetector:
    """Looks for a GPU until it finds one. Like the daemon, it then never checks again."""

    def __init__(self) -> None:
        system = os.uname()
        # The daemon also trains on Apple's GPUs, which have no nvidia-smi.
        self._is_found = (system.sysname, system.machine) == ("Darwin", "arm64")
        self._due = 0.0

    def is_found(self) -> bool:
        if not self._is_found and time.monotonic() >= self._due:
            self._is_found = bool(gpu.Check(1).result()["found"])
            self._due = time.monotonic() + RETRY_SECONDS
        return self._is_found
