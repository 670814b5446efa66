"""Use of disk, memory and GPU, and the limits from which a node gets no jobs."""

from __future__ import annotations

import shutil
import subprocess
import threading
import time
from pathlib import Path

import psutil

from scripts.p2p import environment, knobs
from scripts.p2p.node_info import NodeInfo

GPU_QUERY = [
    "nvidia-smi",
    "--query-gpu=utilization.gpu,memory.used,memory.total",
    "--format=csv,noheader,nounits",
]
GPU_NAMES = ["nvidia-smi", "--query-gpu=name", "--format=csv,noheader"]
GPU_SECONDS = 10
GIB = 1 << 30


def is_healthy(node: NodeInfo) -> bool:
    """Returns whether a node is below this process's limits for disk and memory in use."""
    disk = environment.number("RINGRIFT_P2P_DISK_WARNING_THRESHOLD", 70)
    memory = min(75, environment.number("RINGRIFT_P2P_MEMORY_WARNING_THRESHOLD", 75))
    return bool(node.disk_percent < disk and node.memory_percent < memory)


def cpu_percent() -> float:
    """Returns the load of a knob, because lab hosts share the machine's cores."""
    return float(knobs.text("CPU_PERCENT"))


def is_busy(node: NodeInfo) -> bool:
    """Returns whether this node is under too much load to ask for work."""
    return bool(node.gpu_percent >= 90 if node.has_gpu else cpu_percent() >= 30)


def gets_selfplay(node: NodeInfo) -> bool:
    """Returns whether this process, as the leader, would schedule selfplay there."""
    is_small = 0 < node.memory_gb < environment.number("RINGRIFT_P2P_MIN_MEMORY_GB", 64)
    return is_healthy(node) and not is_small


def first_gpu() -> str:
    """Returns the name of the first GPU; empty if nvidia-smi is missing, fails or hangs."""
    if shutil.which(GPU_NAMES[0]) is None:
        return "Simulated GPU" if knobs.text("TRAINING_SECONDS") else ""
    try:
        names = subprocess.check_output(GPU_NAMES, text=True, timeout=5, stderr=subprocess.DEVNULL)
    except (OSError, subprocess.SubprocessError):
        return ""
    return names.strip().partition("\n")[0]


class Resources:
    """Keeps the figures in this node's own record up to date."""

    def __init__(self, own: NodeInfo, folder: Path) -> None:
        self._own = own
        self._folder = folder
        self._process = psutil.Process()
        own.memory_gb = int(knobs.text("MEMORY_GB"))
        # Asked once: a GPU that answers later stays unused until the daemon restarts.
        own.gpu_name = first_gpu()
        own.has_gpu = own.gpu_name != ""
        if own.has_gpu:
            threading.Thread(target=self._watch_gpus, daemon=True).start()

    def refresh(self) -> None:
        """Lab hosts share the machine's memory, so only this process counts as memory in use."""
        resident = self._process.memory_info().rss
        self._own.memory_percent = min(100.0, 100 * resident / (self._own.memory_gb * GIB))
        try:
            disk = shutil.disk_usage(self._folder)
        except OSError:
            return
        self._own.disk_percent = 100 * disk.used / disk.total

    def _watch_gpus(self) -> None:
        """Reports the busiest GPU. If nvidia-smi fails, the last figures stay."""
        while True:
            try:
                output = subprocess.check_output(
                    GPU_QUERY, text=True, timeout=5, stderr=subprocess.DEVNULL
                )
                gpus = [[float(one) for one in line.split(",")] for line in output.splitlines()]
                self._own.gpu_percent = max(busy for busy, _, _ in gpus)
                self._own.gpu_memory_percent = max(100 * used / size for _, used, size in gpus)
            except (OSError, ValueError, ZeroDivisionError, subprocess.SubprocessError):
                pass
            time.sleep(GPU_SECONDS)
