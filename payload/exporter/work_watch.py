"""Exports metrics for the daemon's jobs, its limits, and its use of GPU, memory and disk."""

from __future__ import annotations

import json
import os
import time
from typing import Any

from agent.daemon import health
from agent.facts import newest, workload
from agent.jobs import drain, running_jobs
from agent.network import ports
from agent.system import env_file
from exporter.daemon_watch import DaemonWatch

# The search for the newest output files reads at most this many directory entries.
SEARCH_BUDGET = 5000
SEARCH_INTERVAL_SECONDS = 60


def samples_of(work: dict[str, Any], is_drained: bool) -> list[tuple[str, dict[str, str], Any]]:
    """Turns the result of `workload.describe` into samples."""
    # A drain excuses only a host without a job, because the job that it waits for may hang.
    has_job = any(work[kind + "Jobs"] for kind in workload.JOB_KINDS)
    limits, takes_work = work["limits"], has_job or not (is_drained or drain.awaits_switch())
    return [
        *[("p2p_jobs", {"kind": kind}, work[kind + "Jobs"]) for kind in workload.JOB_KINDS],
        ("p2p_gpu_used_percent", {}, work["gpuPercent"]),
        ("p2p_gpu_memory_used_percent", {}, work["gpuMemoryPercent"]),
        ("p2p_memory_used_percent", {}, work["memoryPercent"]),
        ("p2p_disk_used_percent", {}, work["diskPercent"]),
        ("p2p_memory_installed_gb", {}, work["memoryGb"]),
        ("p2p_work_limit", {"cause": "disk"}, limits["diskPercent"]),
        ("p2p_work_limit", {"cause": "memory"}, limits["memoryPercent"]),
        ("p2p_work_limit", {"cause": "memory-installed"}, limits["minMemoryGb"]),
        ("p2p_daemon_sees_gpu", {}, work["seesGpu"]),
        ("p2p_drained", {}, is_drained),
        *[
            ("p2p_work_expected", {"kind": kind}, is_expected and takes_work)
            for kind, is_expected in work["expected"].items()
        ],
    ]


class WorkWatch:
    """Samples the daemon's work. The environment gives `GPUS` and `JOB_SWITCHES` (enabled jobs)."""

    def __init__(self, daemon: DaemonWatch) -> None:
        self._daemon = daemon
        self._inventory_entry = {
            "gpus": int(os.environ.get("GPUS", "0")),
            "switches": json.loads(os.environ.get("JOB_SWITCHES", "{}")),
        }
        # The daemon's description of itself and its environment are cached until it restarts.
        self._node_info: dict[str, Any] = {}
        self._environment: dict[str, str] = {}
        self._started: float | None = None
        self._search_samples: list[tuple[str, dict[str, str], Any]] = []
        self._next_search = 0.0

    def look(self) -> list[tuple[str, dict[str, str], Any]]:
        """Returns the current metric samples, or none if the daemon does not answer."""
        daemon = self._daemon.answering
        if daemon is None:
            return []
        if daemon["startedAt"] != self._started or not self._node_info:
            self._inspect(daemon)
        environment = env_file.with_env_file(self._environment, daemon["folder"])
        answers = {"health": daemon["health"], "self": self._node_info}
        jobs = running_jobs.with_evaluation()
        work = workload.describe(answers, environment, self._inventory_entry, jobs)
        is_drained = os.path.exists(drain.OPERATOR_FILE)
        return samples_of(work, is_drained) + self._search(daemon["folder"])

    def _inspect(self, daemon: dict[str, Any]) -> None:
        """Caches the daemon's environment variables and its /status, which is slow to compute."""
        answers: dict[str, Any] = {}
        health.status_fact(daemon["address"], daemon["port"], answers=answers)
        self._node_info, self._started = answers["self"], daemon["startedAt"]
        self._environment = workload.process_environment(ports.holders(daemon["port"]))

    def _search(self, folder: str) -> list[tuple[str, dict[str, str], Any]]:
        """Returns cached samples: the times of the newest files, and the job process count."""
        if time.monotonic() >= self._next_search:
            self._next_search = time.monotonic() + SEARCH_INTERVAL_SECONDS
            times = {
                **{one: newest.Search(folder, one, SEARCH_BUDGET).modified for one in newest.KINDS},
                **{one: newest.loop_output(folder, one) for one in newest.LOOP_KINDS},
            }
            self._search_samples = [
                ("p2p_newest_file_timestamp_seconds", {"kind": kind}, modified)
                for kind, modified in times.items()
            ]
            self._search_samples.append(("p2p_claim_processes", {}, workload.claim_processes()))
        return self._search_samples
