"""
Finds out from the workers whether a leader that hears no voter has been replaced.

A worker's record may come from a stale or cloned disk. So at least two workers have to name the
same successor, and they have to be more than half of those that answer.

Example: all voters were replaced while hub-1 was away. Three of its four workers name hub-4, so
hub-1 steps down. Two of four would not be enough.
Rules: components/fleet/leader/README.md
"""

from __future__ import annotations

import random
import time
from collections import Counter

from forwarder.leader.leader_record import Assignment

MIN_AGREEING = 2
# This many workers are picked at random for each round of pings.
SAMPLE_SIZE = 2
# A worker that has not answered after this long is taken to be out of reach.
REPLY_SECONDS = 15.0
# Answers and questions are forgotten after this long.
MAX_AGE_SECONDS = 60.0


class WorkerPoll:
    def __init__(self) -> None:
        self._workers: list[str] = []
        self._asked_at: dict[str, float] = {}
        self._answers: dict[str, tuple[float, Assignment | None]] = {}

    def hear(self, worker: str, successor: Assignment | None) -> None:
        self._answers[worker] = time.monotonic(), successor

    def workers_to_ask(self, workers: list[str]) -> list[str]:
        """Picks a sample of the workers. Once two agree, it adds all that have not been asked."""
        self._workers = workers
        sample = random.sample(workers, min(SAMPLE_SIZE, len(workers)))
        if not self._agreeing():
            return sample
        unasked = [name for name in self._awaited() if name not in self._asked_at]
        self._asked_at.update(dict.fromkeys(unasked, time.monotonic()))
        return sorted({*sample, *unasked})

    def successor(self) -> Assignment | None:
        """Returns the successor that has a majority, whatever the outstanding answers will say."""
        now = time.monotonic()
        self._asked_at = {k: at for k, at in self._asked_at.items() if now - at < MAX_AGE_SECONDS}
        self._answers = {
            k: one for k, one in self._answers.items() if now - one[0] < MAX_AGE_SECONDS
        }
        agreeing = self._agreeing()
        has_majority = 2 * len(agreeing) > len(self._answers) + len(self._awaited())
        return min(agreeing) if has_majority else None

    def _agreeing(self) -> list[Assignment]:
        """Returns the answers that name the most frequent successor, if there are enough."""
        named = [successor for _, successor in self._answers.values() if successor]
        for node, count in Counter(one.node for one in named).most_common(1):
            if count >= MIN_AGREEING:
                return [one for one in named if one.node == node]
        return []

    def _awaited(self) -> list[str]:
        """Returns the workers that have not answered, and may still do so."""
        now = time.monotonic()
        silent = [name for name in self._workers if name not in self._answers]
        return [name for name in silent if now - self._asked_at.get(name, now) < REPLY_SECONDS]
