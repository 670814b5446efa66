"""
Checks that the canary's new daemon follows the planned leader. A daemon that leads, or knows no
leader, asks for no work, and so would pass the check of its claims (comparison.py). Here, only an
absence of the planned leader excuses that.
Example: h1 has led for hours, and the new daemon on w1 names itself as the leader in two samples.
It fails at once. If h1 had just restarted, the check would be inconclusive.
Rules: components/fleet/rollout/README.md
"""

from __future__ import annotations

from typing import Callable

from agent.canary.comparison import Comparison
from agent.canary.excuses import FOLLOWING, Sample

# A good daemon follows the leader within this time after its first heartbeat.
LEARN_SECONDS = 40
# After that, it fails if it has been without the leader for this long when the soak ends.
ASTRAY_SECONDS = 30
# A leader may take this long after its start to take its role.
ROLE_SECONDS = 60
# A daemon is expected to know a leader that has run for this long.
ESTABLISHED_SECONDS = 120
# A good daemon may take the role itself after it has had no leader for this long.
LEADERLESS_SECONDS = 60
# The daemon has to lead in this many samples. It may give the role up between them.
LEADING_SAMPLES = 2
LEADER_AWAY = "the leader did not lead throughout"
NO_BASELINE = "the old daemon knew no leader either"


class Following:
    """Adds each sample to a `Comparison`, with whether the daemon has left its leader."""

    def __init__(
        self,
        node: str,
        planned: str,
        before: str | None,
        ask_leader: Callable[[], tuple[float | None, bool]],
    ) -> None:
        """`before` is the leader that the old daemon named. The new one may name it too."""
        self._node, self._planned, self._before = node, planned, before
        self._ask_leader = ask_leader
        self._leader_uptime = 0.0
        # The planned leader was last found unreachable, restarted or without its role at this time.
        self._away_at: float | None = None
        self._learns_until: float | None = None
        self._astray_since: float | None = None
        # This is None until the daemon leads, and then says whether a good one might have.
        self._was_elected: bool | None = None
        self._has_led_early = False
        self._leading_samples = 0
        # True while watching for longer would show more.
        self.is_undecided = False
        # Says what the daemon did instead of following.
        self.finding: str | None = None

    @property
    def has_led(self) -> bool:
        """Tells whether the daemon has made itself a second leader, which nothing can undo."""
        return self._leading_samples >= LEADING_SAMPLES

    def add(self, sample: Sample, comparison: Comparison) -> None:
        comparison.add(sample)
        if self.has_led or comparison.excuse_for(FOLLOWING, sample):
            return
        self._track_leader(sample)
        if sample.leader in (self._planned, self._before):
            self._astray_since, self.finding = None, None
            excuse = NO_BASELINE if sample.leader is None else None
        else:
            sample = sample._replace(why_leader_away=self._why_away(sample))
            excuse = comparison.excuse_for(FOLLOWING, sample)
            self.finding = None if excuse else self._judge(sample)
        self.is_undecided = self._astray_since is not None and not (excuse or self.finding)
        comparison.astray = self.finding
        # An election stays unexplained, also if the daemon has given the role up since.
        comparison.why_not_following = LEADER_AWAY if self._was_elected else excuse

    def _track_leader(self, sample: Sample) -> None:
        if self._learns_until is None and sample.heartbeats:
            self._learns_until = sample.heartbeats[0] + LEARN_SECONDS
        is_reachable = self._planned in sample.reachable
        if not is_reachable:
            self._away_at, self._leader_uptime = sample.at, 0.0
        # Decide this before asking the planned leader, which the daemon may just have deposed.
        is_new_leader = sample.leader == self._node not in (self._planned, self._before)
        if is_new_leader and self._was_elected is None:
            self._was_elected = self._may_be_elected(sample)
            self._has_led_early = sample.uptime < LEADERLESS_SECONDS
        if is_reachable and sample.leader != self._planned:
            self._poll_leader(sample.at)

    def _may_be_elected(self, sample: Sample) -> bool:
        """Tells whether a good daemon could have been without a leader for long enough."""
        was_away = self._away_at is not None and sample.at - self._away_at < ESTABLISHED_SECONDS
        return was_away and sample.uptime >= LEADERLESS_SECONDS

    def _poll_leader(self, now: float) -> None:
        uptime, leads = self._ask_leader()
        # A busy leader answers late. If it has restarted, its next answer shows that.
        if uptime is not None:
            if not leads or uptime < self._leader_uptime:
                self._away_at = now
            self._leader_uptime = uptime

    def _why_away(self, sample: Sample) -> str | None:
        """Returns an excuse if the planned leader's own state explains why it is not followed."""
        if sample.leader == self._node:
            # A slow leader looks like one that has just started. That must not excuse a daemon
            # which takes the role in its first minute, as no good one does.
            is_only_slow = self._away_at is None and self._leader_uptime == 0
            is_starting = self._leader_uptime < ROLE_SECONDS
            is_excused = is_starting and not (is_only_slow and self._has_led_early)
            is_away = self._was_elected or is_excused
        else:
            is_away = self._away_at is not None or self._leader_uptime < ESTABLISHED_SECONDS
        return LEADER_AWAY if is_away else None

    def _judge(self, sample: Sample) -> str | None:
        """Returns the finding about a daemon that has no excuse, or None if it is too early."""
        if self._astray_since is None:
            self._astray_since = sample.at
        if sample.leader == self._node:
            self._leading_samples += 1
            return f"took itself for the leader beside {self._planned}" if self.has_led else None
        if sample.at - max(self._astray_since, self._learns_until or sample.at) < ASTRAY_SECONDS:
            return None
        return f"followed {sample.leader}" if sample.leader else "knew no leader"
