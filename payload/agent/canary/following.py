"""
Decides whether a new daemon has stopped following the fleet's leader. A daemon that leads, or that
knows no leader, asks for no work. That must not excuse it if the new release is the cause.
"""

from __future__ import annotations

from agent.canary.comparison import CLAIM_SECONDS, MISSED_INTERVALS, Sample

# A good daemon follows a leader within this time.
LEARN_SECONDS = 40
# A leader may take this long after its start to take its role.
ROLE_SECONDS = 60
# A daemon is expected to know a leader that has run for this long.
ESTABLISHED_SECONDS = 120


class Following:
    """Measures for how long the daemon has named neither the planned leader nor its former one."""

    def __init__(self, node: str, planned: str, before: str | None, has_claimed: bool) -> None:
        self._node, self._planned, self._before = node, planned, before
        self._has_claimed = has_claimed
        self._has_led_throughout = True
        self._named: str | None = None
        self._since: float | None = None
        self._seconds = 0.0

    def is_astray(self, sample: Sample) -> bool:
        return not sample.why_unobserved and sample.leader not in (self._planned, self._before)

    def add(self, sample: Sample, leader_uptime: float | None, leads: bool) -> None:
        """
        Takes a sample, and for one that `is_astray` the planned leader's own answer. Its uptime is
        None if it has not answered.
        """
        is_reachable = self._planned in sample.reachable
        if sample.why_unobserved or (self.is_astray(sample) and is_reachable and not leader_uptime):
            # A busy daemon answers late. If it has restarted, its next answer shows that.
            return
        self._has_led_throughout &= is_reachable and (leads or not self.is_astray(sample))
        if self.is_astray(sample) and is_reachable and self._counts(sample, leader_uptime or 0):
            since = sample.at if self._since is None else self._since
            self._since = max([since, *sample.claims[-1:]])
            self._named, self._seconds = sample.leader, sample.at - self._since
        else:
            self._since, self._seconds = None, 0.0

    def _counts(self, sample: Sample, leader_uptime: float) -> bool:
        if sample.leader == self._node:
            # Nothing else excuses it: a second leader starts jobs, and may depose the first.
            return leader_uptime >= ROLE_SECONDS
        has_job = bool(sample.claims) and sample.last_claim == "job"
        is_idle = not (sample.why_busy or sample.is_drained or has_job)
        is_established = self._has_led_throughout and leader_uptime >= ESTABLISHED_SECONDS
        # A daemon learns of its leader by heartbeats, which begin late on a busy machine.
        return bool(self._has_claimed and is_idle and is_established and sample.heartbeats)

    def is_undecided(self) -> bool:
        return self._since is not None

    def failure(self) -> str | None:
        if self._seconds < LEARN_SECONDS + MISSED_INTERVALS * CLAIM_SECONDS:
            return None
        words = {self._node: "took itself for the leader", None: "knew no leader"}
        what = words.get(self._named, f"followed {self._named}")
        return (
            f"the daemon answers, but {what} for {self._seconds:.0f} s, "
            f"and asked the leader {self._planned} for no work"
        )
