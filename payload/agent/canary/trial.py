"""
Tests a new release on the canary, the first host that receives it. During the soak (an observation
period), the new daemon must stay up, and send claims (requests for a job) and heartbeats as the old
daemon did. Then the user's own test command runs, if one is configured.
Example: B is healthy on w1, but never asks for work. `Trial.passes` returns False, so w1 returns to
A, and no other host gets B.
Rules: components/fleet/rollout/README.md
"""

from __future__ import annotations

import os
import time
from typing import Any

from agent import state
from agent.canary import command, soak
from agent.canary.comparison import (
    CLAIM_SECONDS,
    HEARTBEAT_SECONDS,
    Baseline,
    Comparison,
    baseline_of,
)
from agent.canary.excuses import CLAIMS, FOLLOWING, Excuses, Sample
from agent.canary.following import Following
from agent.canary.observer import Observer, ask_leader
from agent.canary.request import Request
from agent.daemon import stale_keys
from agent.journal import Failed, Run
from agent.logs import new_errors
from agent.network import forwarder_status
from agent.release.content import Release
from agent.services import services

# A daemon with less uptime may not have sent enough requests to measure their intervals.
YOUNG_SECONDS = 120
# A saved baseline stays valid long enough for a failed test, its rollback and a retry.
BASELINE_TTL_SECONDS = 1200
# Reasons why claims and heartbeats could not be verified, which the result lists under `notShown`.
# The forwarder is our proxy in front of the daemon, which the setting p2p:paths turns on.
OTHER_SETTINGS = "its settings changed too"
NO_CLAIM_AFTER_START = "it asked for no work"
NO_FORWARDER = "only a forwarder counts them (p2p:paths)"


def take_baseline(sample: Sample) -> tuple[Baseline, str | None]:
    """
    Measures and saves the baseline: the running daemon's request intervals, and its leader. A
    daemon that a rollback has just restarted may show neither yet, so what is missing is taken
    from the saved baseline. Otherwise a fix that is just as bad would pass.
    """
    saved, leader = state.load(), sample.leader
    baseline, last = baseline_of(sample), saved.get("baseline") or {}
    # `confirmed` identifies the last successful switch of releases; a rollback leaves it unchanged.
    is_retry = last.get("of") == saved.get("confirmed", "") and sample.uptime < YOUNG_SECONDS
    if is_retry and 0 <= time.time() - last["at"] < BASELINE_TTL_SECONDS:
        baseline = Baseline(*(new or old for new, old in zip(baseline, last["intervals"])))
        leader = leader or last.get("leader")
    record = {"of": saved.get("confirmed", ""), "at": time.time(), "intervals": baseline}
    state.update(baseline={**record, "leader": leader})
    return baseline, leader


def settings_of(content: Release) -> object:
    launch = content["launch"]
    return (
        launch["argv"],
        dict(launch["environment"], RINGRIFT_BUILD_VERSION=""),
        content["secrets"],
    )


def other_changes(before: Release, after: Release, started: float) -> Excuses:
    """Names changes besides the code that could legitimately stop claims or heartbeats."""
    env_file = before["launch"]["workingDirectory"] + "/.env.local"
    edited = os.path.getmtime(env_file) if os.path.exists(env_file) else 0
    if settings_of(before) != settings_of(after) or not stale_keys.was_read(edited, started):
        return Excuses(claims=OTHER_SETTINGS, heartbeats=OTHER_SETTINGS)
    # The restart also applies edits of the inventory, which may have turned this host's jobs off.
    if any(key.endswith(("_enabled", ".role")) for key in stale_keys.since(started)):
        return Excuses(claims="an edit of its entry took effect too")
    return Excuses()


def insist_on(kinds: list[str], baseline: Baseline, excuses: Excuses) -> tuple[Baseline, Excuses]:
    """
    Requires these kinds of request, of code that was rejected or of a host that was down. Otherwise
    the code could pass merely because a setting has changed too, or the old daemon sent none.
    """
    if "claims" in kinds:
        baseline = baseline._replace(claims=baseline.claims or CLAIM_SECONDS)
        excuses = excuses._replace(claims=None)
    if "heartbeats" in kinds:
        baseline = baseline._replace(heartbeats=baseline.heartbeats or HEARTBEAT_SECONDS)
        excuses = excuses._replace(heartbeats=None)
    return baseline, excuses


class Trial:
    """Compares the new daemon with the old one, so it must be created while the old one runs."""

    def __init__(self, before: Release, after: Release, spec: Request, service: Any) -> None:
        self._spec, self._service = spec, service
        self._seconds, self._checks = spec.get("soakSeconds", 0), spec.get("checks")
        self._release = after
        self._baseline, self._excuses = Baseline(), Excuses()
        self._failed_before = spec["trial"]["checks"] if "trial" in spec else []
        self._leader_before: str | None = None
        started = services.recent_fact(service).get("startedAt")
        if self._checks and self._seconds and started:
            self._baseline, self._leader_before = take_baseline(self._observer().sample())
            self._excuses = other_changes(before, after, started)

    def _observer(self) -> Observer:
        return Observer(self._spec["health"]["address"], self._spec["health"]["port"])

    def _following(self, baseline: Baseline) -> Following | None:
        """
        Returns the check that the daemon follows the leader, if it applies. It does not if the old
        daemon neither followed nor claimed: the new one may inherit its stored self-election.
        """
        leader = (self._checks or {}).get("leader")
        if leader is None or leader["node"] == self._spec["node"]:
            return None
        if not baseline.claims and self._leader_before != leader["node"]:
            return None
        node, before = self._spec["node"], self._leader_before
        return Following(node, leader["node"], before, lambda: ask_leader(leader))

    def passes(self, run: Run) -> bool:
        """Tests the new daemon, which has just become healthy. Records the results in `run`."""
        if not self._checks:
            return bool(run.step("soak", soak.watch, self._service, self._spec, self._seconds))
        daemon = services.recent_fact(self._service)
        has_passed = not self._seconds or self._soak(run, self._checks["extraSeconds"])
        if has_passed and self._checks.get("command"):
            given = self._checks["command"], self._checks["commandSeconds"]
            pid = daemon.get("pid") or 0
            has_passed = run.step("canary command", command.run, *given, self._release, pid)
        if errors := new_errors.of_trial(self._service.manager, daemon.get("startedAt")):
            run.more["newErrors"] = errors
        return has_passed

    def _soak(self, run: Run, extra_seconds: int) -> bool:
        soak_call = soak.watch, self._service, self._spec, self._seconds
        if not forwarder_status.is_installed():
            run.more["notShown"] = {"claims": NO_FORWARDER, "heartbeats": NO_FORWARDER}
            return bool(run.step("soak", *soak_call))
        observer = self._observer()
        was_down = self._spec.get("mustShowWork", False) and CLAIMS not in self._failed_before
        kinds = [*self._failed_before, *([CLAIMS] if was_down else [])]
        baseline, excuses = insist_on(kinds, self._baseline, self._excuses)
        comparison = Comparison(baseline, time.monotonic(), excuses)
        following = self._following(baseline)

        def sample() -> float:
            if following:
                following.add(observer.sample(), comparison)
            else:
                comparison.add(observer.sample())
            if following and following.has_led:
                # The soak ends at once, because a second leader does harm while it runs.
                return -self._seconds
            is_due = comparison.is_undecided() or (following and following.is_undecided)
            return extra_seconds if is_due else 0

        def judge() -> None:
            not_shown = comparison.not_shown()
            has_led = following is not None and following.has_led
            if was_down and comparison.stopped() == [CLAIMS] and not has_led:
                # This host may never have asked for work, so its silence rejects no code.
                not_shown[CLAIMS] = comparison.astray or NO_CLAIM_AFTER_START
            elif failure := comparison.failure():
                run.more["failedChecks"] = comparison.stopped()
                raise Failed(failure)
            due = {*self._failed_before, *([FOLLOWING] if CLAIMS in self._failed_before else [])}
            for kind in sorted(not_shown.keys() & due):
                what = "it follows the leader" if kind == FOLLOWING else f"its {kind} go on"
                raise Failed(
                    f"inconclusive: this code was rejected, and has not shown that {what}: "
                    f"{not_shown[kind]}"
                )
            if not_shown:
                run.more["notShown"] = not_shown
            if was_down and not_shown.keys() & {CLAIMS, FOLLOWING}:
                run.more["staysUntried"] = True

        return bool(run.step("soak", *soak_call, sample) and run.step("comparison", judge))
