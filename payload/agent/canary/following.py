"""
Keeps a release from supplying its own excuse. A daemon that leads, or that knows no leader, asks
for no work. That must not explain missing claims if the new release is the cause.
"""

from __future__ import annotations

from typing import Callable

from agent.canary.comparison import Comparison, Sample

# A good daemon follows the leader within this time after its first heartbeat.
LEARN_SECONDS = 40
# A leader may take this long after its start to take its role.
ROLE_SECONDS = 60
# A daemon is expected to know a leader that has run for this long.
ESTABLISHED_SECONDS = 120
# A good daemon may take the role itself after it has had no leader for this long.
LEADERLESS_SECONDS = 60
LEADER_CHANGED = "the leader did not lead throughout"


class Following:
    """Passes samples on to a comparison, without the excuses that the planned leader disproves."""

    def __init__(
        self,
        node: str,
        planned: str,
        before: str | None,
        ask_leader: Callable[[], tuple[float | None, bool]],
    ) -> None:
        self._node, self._planned, self._before = node, planned, before
        self._ask_leader = ask_leader
        self._leader_uptime = 0.0
        # The planned leader was last found unreachable, restarted or without its role at this time.
        self._away_at: float | None = None
        self._learns_until: float | None = None
        self.is_learning = False
        # Says what the daemon did instead of following.
        self.finding: str | None = None
        self._led_at: float | None = None
        self._has_taken_role = False

    def add(self, sample: Sample, comparison: Comparison) -> None:
        comparison.add(sample if sample.why_unobserved else self._checked(sample))
        if self.finding and self._led_at is None and self._away_at is not None:
            comparison.excuse_claims(LEADER_CHANGED)
            self.finding = None

    def _checked(self, sample: Sample) -> Sample:
        if self._learns_until is None and sample.heartbeats:
            self._learns_until = sample.heartbeats[0] + LEARN_SECONDS
        self.is_learning = False
        is_reachable = self._planned in sample.reachable
        if not is_reachable:
            self._away_at, self._leader_uptime = sample.at, 0.0
        # Decide this before asking the planned leader, which the daemon may just have deposed.
        if sample.leader == self._node and not self._has_taken_role:
            self._has_taken_role = True
            if self._may_be_elected(sample):
                # Treat the daemon as if it had led before the release.
                self._before = self._node
        if not is_reachable or sample.is_drained:
            return sample
        if sample.leader != self._planned:
            self._watch_leader(sample.at)
        if sample.leader not in (self._planned, self._before):
            sample = self._astray(sample)
        # A second leader gives itself jobs, which outlast its role, and it may depose the first.
        # So nothing that it says of itself counts until it claims again.
        has_led = self._led_at is not None and all(at < self._led_at for at in sample.claims)
        if has_led and self._leader_uptime >= ROLE_SECONDS:
            return sample._replace(why_no_claims=None, why_busy=None)
        return sample

    def _may_be_elected(self, sample: Sample) -> bool:
        """Tells whether a good daemon could have been without a leader for long enough."""
        was_away = self._away_at is not None and sample.at - self._away_at < ESTABLISHED_SECONDS
        return was_away and sample.uptime >= LEADERLESS_SECONDS

    def _watch_leader(self, now: float) -> None:
        uptime, leads = self._ask_leader()
        # A busy leader answers late. If it has restarted, its next answer shows that.
        if uptime is not None:
            if not leads or uptime < self._leader_uptime:
                self._away_at = now
            self._leader_uptime = uptime

    def _astray(self, sample: Sample) -> Sample:
        if sample.leader == self._node and self._leader_uptime >= ROLE_SECONDS:
            self.finding, self._led_at = "took itself for the leader", sample.at
            return sample
        if self._away_at is not None or self._leader_uptime < ESTABLISHED_SECONDS:
            return sample
        self.is_learning = self._learns_until is None or sample.at < self._learns_until
        if self.is_learning:
            return sample
        if self._led_at is None:
            self.finding = f"followed {sample.leader}" if sample.leader else "knew no leader"
        return sample._replace(why_no_claims=None)
