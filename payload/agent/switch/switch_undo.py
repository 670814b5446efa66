"""
Rolls back a failed or interrupted switch from one release (the fallback) to another (the target).
Example: B crashes on w1. A's commit, venv and files are restored, its daemon is started, and the
outcome is "rolled-back".
Rules: payload/agent/release/README.md

In the `switch` dict (see switching.py), `target` and `fallback` each have a release's `digest`, a
`commit` and a `venv`. `head` is the checkout's original commit, if the switch changes the checkout.
"""

from __future__ import annotations

import time

from agent.daemon import election
from agent.git import git
from agent.jobs import running_jobs
from agent.journal import Run
from agent.paths import VENV
from agent.python import runtime, runtime_switch
from agent.release import release, switch_journal, versions
from agent.switch import switch_steps, team_control
from agent.takeover import ownership, way_back

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def save_commit(run: Run, switch: dict[str, Any]) -> None:
    """Creates a branch for a commit made by hand during the switch, so that it is not lost."""
    version = switch["target" if switch["head"] else "fallback"]
    if not version["commit"]:
        return
    repository = switch_steps.repository_of(release.load(version["digest"]))
    head, name = repository.head(), git.saved_name()
    expected = (switch["head"], switch["target"]["commit"], switch["fallback"]["commit"])
    if head and head not in expected:
        is_saved = repository.run("update-ref", "refs/heads/" + name, head)[0] == 0
        place = f"on the branch {name}" if is_saved else "only in git's reflog"
        run.note(f"the commit {head[:12]}, which was made during the switch, is now {place}")


def move_back(run: Run, switch: dict[str, Any]) -> tuple[str, str] | None:
    """Checks out the fallback's commit. A deleted checkout is left to the next `pulumi up`."""
    target, fallback, result = switch["target"], switch["fallback"], None
    save_commit(run, switch)
    if switch["head"]:
        repository = switch_steps.repository_of(release.load(target["digest"]))
        if repository.has(switch["head"]):
            result = switch_steps.move(run, repository, target["commit"], switch["head"], True)
    if fallback["commit"]:
        repository = switch_steps.repository_of(release.load(fallback["digest"]))
        head = repository.head()
        if head and head != fallback["commit"] and repository.has(fallback["commit"]):
            result = switch_steps.move(run, repository, head, fallback["commit"], True)
    return result


def restore(run: Run, switch: dict[str, Any], service: Any) -> bool:
    """Restores the fallback's files, however far the switch got. It needs no network."""
    fallback = switch["fallback"]
    return bool(
        run.step("rollback checkout", move_back, run, switch)
        and (not fallback["venv"] or run.step("rollback venv", restore_venv, fallback["venv"]))
        and run.step("rollback files", switch_steps.put_in_place, fallback["digest"], service)
    )


def restore_venv(venv_id: str) -> tuple[str, str] | None:
    """Activates a venv. A deleted venv is skipped, so that the rollback can still finish."""
    return runtime_switch.use(venv_id) if runtime_switch.find(venv_id) else None


def undo(run: Run, switch: dict[str, Any], service: Any, restarts: bool) -> bool:
    """Restores and starts the fallback. Until then, the switch's journal blocks other starts."""
    if restarts:
        running_jobs.stop_claims()
    if switch["head"] or switch_steps.is_code_new(switch):
        team_control.halt_all(run)
        if restarts:
            run.step("rollback stop", switch_steps.stop, service)
    if not restore(run, switch, service):
        return False
    content, failed = (release.load(switch[key]["digest"]) for key in ("fallback", "target"))
    if ownership.moves(content, failed):
        run.step("rollback owners", ownership.follow_release, content, failed)
    if "before" in switch:
        run.step("rollback record", versions.confirm_fallback, switch)
    is_started = not restarts or run.step("rollback restart", switch_steps.restart, service)
    switch_journal.close()
    team_control.bring_back(run, switch["fallback"]["digest"], service)
    run.step("old versions", switch_steps.prune, switch)
    return bool(is_started)


def torch_to_blame(venv_id: str | None) -> str | None:
    """Returns the attempt at another torch for which this venv was built, if it is in use."""
    return runtime.load(VENV).get("torchAttempt") if venv_id == runtime_switch.id_of(VENV) else None


def roll_back(run: Run, switch: dict[str, Any], spec: dict[str, Any], service: Any) -> None:
    """Undoes a failed switch, and reports the rollback's result beside the switch's error."""
    switch_error, run.error = run.error, None
    digest, began = switch["fallback"]["digest"], time.time()
    # With a full queue, a canary claims a job during its soak. Only evaluations are returned.
    for job in running_jobs.long_jobs({"keepsClaims": True}) if switch["restarts"] else []:
        if job["kind"] == "training":
            run.more["endedTraining"] = job["program"]
    is_same_release = switch["action"] == "up" and switch["target"]["digest"] == digest
    attempt = torch_to_blame(switch["target"]["venv"]) if is_same_release else None
    is_done = undo(run, switch, service, switch["restarts"])
    is_done = is_done and run.step("rollback health", switch_steps.wait_for_health, service, spec)
    if is_done and attempt:
        # It would otherwise come with every later release, and fail that too.
        run.step("rollback torch", runtime.refuse_torch, attempt)
    if is_done and switch["restarts"]:
        election.reset(digest, spec["health"]["address"], spec["health"]["port"])
    if not is_done:
        # If this host was the leader, another now takes over, so its training loop must stay off.
        team_control.remove_others(run, switch["target"]["digest"])
    is_done = is_done and not team_control.wait_for_all(run, digest, switch["services"], began)
    run.more["rollback"] = {"to": digest, "ok": is_done}
    if switch["fallback"]["commit"] not in (None, switch["target"]["commit"]):
        run.more["rollback"]["commit"] = switch["fallback"]["commit"]
    if not is_done:
        run.more["rollback"]["error"] = run.error
    run.error, run.outcome = switch_error, "rolled-back" if is_done else "failed"


def undo_takeover(run: Run, switch: dict[str, Any], service: Any) -> None:
    """Restores the checkout, and re-enables whatever ran the daemon before p2p-fleet."""
    team_control.halt_all(run)
    if switch["head"]:
        run.step("rollback stop", switch_steps.stop, service)
        run.step("rollback checkout", move_back, run, switch)
    way_back.undo_takeover(run, release.load(switch["target"]["digest"]))
    switch_journal.close()


def return_to_old(run: Run, switch: dict[str, Any], spec: dict[str, Any], service: Any) -> None:
    """Undoes a failed first installation, and reports whether the pre-existing daemon answers."""
    switch_error, run.error = run.error, None
    undo_takeover(run, switch, service)
    is_back = run.step("rollback health", way_back.wait_for_old, spec["health"])
    run.more["rollback"] = {"to": way_back.OLD_DAEMON, "ok": is_back}
    if not is_back:
        run.more["rollback"]["error"] = run.error
    run.error, run.outcome = switch_error, "rolled-back" if is_back else "failed"
