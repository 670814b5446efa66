"""
Stores the latest verdicts on code, which say whether a canary has proven or rejected it. The stack
has the whole record, but a run saves that only at its end.
Example: The canary rejects B, and the run is killed. The next run learns of it from the host.
Rules: components/fleet/rollout/README.md
"""

from __future__ import annotations

from agent import state
from agent.journal import Run, say

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import TypedDict

    class Verdict(TypedDict, total=False):
        """Lists the fields that the agent uses. components/host/facts/verdicts.ts has all."""

        serial: int
        state: str
        checks: list[str]
        hosts: list[str]
        soakSeconds: int


MAX_VERDICTS = 8
# Each of these steps makes one check. The step `comparison` names the checks that have failed.
CHECK_OF_STEP = {"service health": "health", "soak": "health", "canary command": "command"}
# Steps such as `service stop` end with these words. They run no new code, so the host is at fault.
HOST_STEPS = ("stop", "files", "restart", "removal")


def keep(verdicts: list[Verdict]) -> None:
    known = state.load().get("verdicts", [])
    added = [one for one in verdicts if one not in known]
    if not added:
        return
    try:
        state.update(verdicts=sorted(added + known, key=lambda one: -one["serial"])[:MAX_VERDICTS])
    except OSError as error:
        # A full disk must not prevent a rollback. The run's answer has the verdict too.
        say("the verdict could not be recorded:", error)


def prove(trial: Verdict) -> None:
    """Records that the code has passed. `trial` is the run's draft of the verdict."""
    proof: Verdict = {**trial, "state": "proven"}
    proof.pop("checks", None)
    proof.pop("hosts", None)
    proof.pop("soakSeconds", None)
    keep([proof])


def failed_checks(run: Run, was_running: bool) -> set[str]:
    """Returns the checks that the new code has failed, which are none if the host is at fault."""
    if not was_running and run.outcome != "rolled-back":
        return set()
    names = [step["name"] for step in run.steps if step["status"] == "failed"]
    found = {CHECK_OF_STEP[name] for name in names if name in CHECK_OF_STEP}
    found.update(run.more.get("failedChecks", []))
    words = names[0].split() if names and "comparison" not in names else [""]
    is_service = words[0] == "service" and words[-1] not in HOST_STEPS
    return found or ({"services"} if is_service else set())


def reject(run: Run, trial: Verdict, was_running: bool, is_latecomer: bool = False) -> None:
    """
    Records a failed trial, unless that says nothing about the code. A daemon that was down before
    counts only once the old release has started again. A latecomer gets code that most hosts run
    already, so its failure to become healthy does not count.
    """
    if found := failed_checks(run, was_running) - ({"health"} if is_latecomer else set()):
        run.more["failedChecks"] = sorted({*found, *trial["checks"]})
        keep([{**trial, "state": "rejected", "checks": run.more["failedChecks"]}])
