"""Checks the GPUs in a thread of its own, so that a slow nvidia-smi delays no other metric."""

from __future__ import annotations

import os
import threading
import time
from typing import Any

from agent.machine import gpu

INTERVAL = 60
DEADLINE = 30


def samples_of(result: dict[str, Any]) -> list[tuple[str, dict[str, str], Any]]:
    expected, found, error = result["expected"], result["found"], result["error"]
    if error is None and found < expected:
        error = f"nvidia-smi finds {found}, the inventory lists {expected}"
    return [
        ("p2p_gpu_healthy", {}, error is None),
        ("p2p_gpus_expected", {}, expected),
        ("p2p_gpus_found", {}, found),
        ("p2p_gpu_error_info", {"error": error or ""}, 1 if error else None),
    ]


class GpuWatch:
    """Polls the GPUs if the environment variable `GPUS` gives their expected number."""

    def __init__(self) -> None:
        self.samples: list[tuple[str, dict[str, str], Any]] = []
        expected = int(os.environ.get("GPUS", "0"))
        if expected:
            threading.Thread(target=self.run, args=(expected,), daemon=True).start()

    def run(self, expected: int) -> None:
        while True:
            self.samples = samples_of(gpu.Check(expected, DEADLINE).result())
            time.sleep(INTERVAL)

    def look(self) -> list[tuple[str, dict[str, str], Any]]:
        """Returns the metric samples of the latest check."""
        return self.samples
