"""
Switches the host to another version (release, commit and venv), and rolls back if that fails.
`perform` writes a journal, installs and starts the target, checks its health, and confirms it.
Example: w1 runs A, and gets B. If B becomes healthy, A is kept for `fleet rollback`. If not, w1
returns to A, and records that B has failed.
Rules: payload/agent/release/README.md

The `switch` dictionary, which the journal stores for crash recovery, has these keys:
- `target` and `fallback`: the new and the old version. They are equal if no rollback is possible.
- `head`: the checkout's commit before the switch, if the switch changes it.
- `restarts`: whether the daemon restarts. `services`: the services that must run afterwards.
- `before` and `leadershipOnly`: set if the leader, voters or secrets change (see versions.py).
- `keepsRelease`: set if the wanted release is held (see kept.py).
- `takesOver` and `oldDaemon`: set if a daemon that predates p2p-fleet is replaced.
- `sameAs`: the old commit, if only files that the daemon does not use change (daemon_code.py).
- `ofFleet`: identifies a rollback of the whole fleet. `deploy`: the deploy that the run is part of.
- `id`, `action`, `operator`, `run` and `began`: identify the switch in the state and the history.
"""

from __future__ import annotations

import time

from agent import state
from agent.daemon import election
from agent.git import next_source
from agent.jobs import pending_record, running_jobs
from agent.journal import Failed, Held, Run, now
from agent.python import runtime_switch
from agent.release import (
    deploys,
    history,
    installed_folder,
    leadership,
    public_record,
    release,
    switch_journal,
    verdicts,
    versions,
)
from agent.services import service_own, services, team_services
from agent.source import obstacles
from agent.switch import switch_steps, switch_undo, team_control
from agent.system import mounts
from agent.takeover import ownership, way_back

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from agent.canary.trial import Trial


def check_mounts(run: Run, digest: str) -> bool:
    """Returns False, with the outcome "blocked", if the release needs an unmounted volume."""
    content, in_use = release.load(digest), release.load(release.current())
    # A leader whose volume is gone has to be able to give up its role.
    if in_use and leadership.leads(in_use) and not leadership.leads(content):
        return True
    why = mounts.why_wait(content["launch"]["workingDirectory"])
    if why:
        remedy = "mount it, or remove it from /etc/fstab or disable its unit"
        if mounts.VOLUMES:
            remedy = f"mount it, or add its path to {mounts.EXEMPT}"
        run.outcome, run.error = "blocked", f"nothing was restarted, because {why}: {remedy}"
    return not why


def check_checkout(switch: dict[str, Any]) -> None:
    """Repeats the `prepare` phase's checks, since waiting for training may have taken hours."""
    head, commit = switch["head"], switch["target"]["commit"]
    fallback = switch["fallback"]["commit"]
    if not commit or (not head and fallback in (None, commit)):
        return
    repository = switch_steps.repository_of(release.load(switch["target"]["digest"]))
    if not head:
        obstacles.check(repository, commit, commit, fallback)
        return
    if switch["action"] == "up" and not next_source.is_ready(commit):
        raise Failed(f"{commit[:12]} is not prepared here; run `up` again")
    if repository.head() != head:
        raise Held(f"{repository.path} has left {head[:12]} meanwhile; run the command again")
    obstacles.hold_for(obstacles.of_commits(repository, head, commit))
    obstacles.check(repository, head, commit, fallback)
    obstacles.hold_for(obstacles.of_room(repository, head, commit))


def takes_lead(content: dict[str, Any]) -> bool:
    in_use = release.load(release.current())
    return bool(in_use) and leadership.leads(content) and not leadership.leads(in_use)


def run_daemon(run: Run, switch: dict[str, Any], spec: dict[str, Any], service: Any) -> bool:
    """Installs the target, and restarts the daemon if needed. Returns False if a step fails."""
    target = switch["target"]
    content, former = (release.load(one["digest"]) for one in (target, switch["fallback"]))
    if "takesOver" in switch and not run.step(
        "old managers", way_back.stop_old, content, switch["oldDaemon"]
    ):
        return False
    if switch["head"] or target["venv"] or ownership.moves(content, former):
        team_control.halt_all(run)
        if switch["restarts"] and not run.step("service stop", switch_steps.stop, service):
            return False
        run.step("owners", ownership.follow_release, content, former)
    elif takes_lead(content):
        # A new leader cannot restore the databases that a service has open.
        team_control.halt_all(run)
    if switch["head"]:
        repository = switch_steps.repository_of(release.load(target["digest"]))
        if not run.step(
            "checkout", switch_steps.move, run, repository, switch["head"], target["commit"]
        ):
            return False
    if target["venv"] and not run.step("venv", runtime_switch.use, target["venv"]):
        return False
    if not run.step("service files", switch_steps.put_in_place, target["digest"], service):
        return False
    if not switch["restarts"]:
        return True
    if not run.step("service restart", switch_steps.restart, service):
        return False
    switch["began"] = now()
    if not run.step("service health", switch_steps.wait_for_health, service, spec):
        return False
    if switch["action"] == "rollback":
        election.reset(target["digest"], spec["health"]["address"], spec["health"]["port"])
    running_jobs.restarted()
    return True


def observe_old(switch: dict[str, Any], spec: Any, service: Any) -> Trial | None:
    """Records the old daemon's behaviour as a baseline. Returns the canary test, if one is due."""
    if switch["action"] != "up" or not switch["restarts"] or not state.load()["good"]:
        return None
    from agent.logs import new_errors

    new_errors.remember(service.manager, services.recent_fact(service).get("startedAt"))
    if not switch_steps.is_code_new(switch) or not (spec.get("soakSeconds") or spec.get("checks")):
        return None
    from agent.canary.trial import Trial

    before = release.load(switch.get("before", switch["fallback"]["digest"]))
    return Trial(before, release.load(switch["target"]["digest"]), spec, service)


def try_target(
    run: Run, switch: dict[str, Any], spec: dict[str, Any], service: Any, trial: Trial | None
) -> bool:
    """
    Starts the target's daemon and services, and returns False if a rollback is needed. Any failed
    service is reported, but only those in `switch["services"]` cause a rollback.
    """
    digest = switch["target"]["digest"]
    if not team_control.remove_others(run, digest) or not run_daemon(run, switch, spec, service):
        return False
    switch_journal.allow_starts()
    needed = {one["name"] for one in team_services.specs_of(digest)} & set(switch["services"])
    began = time.time()
    healthy = team_control.start_all(run, digest, is_way_back=switch["action"] == "rollback")
    healthy -= team_control.wait_for_all(run, digest, healthy, began)
    if trial and needed <= healthy:
        if not trial.passes(run):
            return False
        healthy -= team_control.wait_for_all(run, digest, healthy, began)
        if spec.get("soakSeconds"):
            run.more["soaked"] = spec["soakSeconds"]
    return needed <= healthy


def begin(switch: dict[str, Any], service: Any) -> None:
    # Start scripts from older agents ignore the journal, so they are updated first.
    for digest in {release.current(), switch["target"]["digest"], switch["fallback"]["digest"]}:
        release.update_launcher(digest)
    if service.manager == "own" and not service_own.refusal():
        service.update_starter()
    commit, former = switch["target"]["commit"], switch["fallback"]["commit"]
    if commit and former and commit != former and not switch["head"]:
        # An older agent has checked out the commit already. Protect the old one from `git gc`.
        repository = switch_steps.repository_of(release.load(switch["target"]["digest"]))
        repository.remember()
        repository.keep(set(), {commit, former, *versions.commits()})
    # Delete the new commit's staged files, because the checkout needs their disk space.
    if "keepsRelease" not in switch:
        next_source.discard()
    switch_journal.begin(switch)


def perform(run: Run, switch: dict[str, Any], spec: dict[str, Any], service: Any) -> None:
    """Makes the switch or undoes it, and records the outcome in `run` and on the host."""
    switch = versions.with_fallback(switch, service)
    target = switch["target"]
    can_roll_back = switch["fallback"] != target
    is_new = can_roll_back or switch["head"] or release.current() != target["digest"]
    # Only services that run now are required, so a broken one cannot block a release.
    is_undoable = can_roll_back and switch["action"] == "up"
    switch = dict(switch, services=team_services.running() if is_undoable else [])
    switch["deploy"] = spec.get("deploy")
    is_deploy = is_undoable and state.load()["good"] and not switch.get("leadershipOnly")
    trial = observe_old(switch, spec, service)
    verdicts.keep(spec.get("verdicts", []))
    # On a canary, the run has sent a draft of the verdict on the code, which this switch completes.
    verdict = spec.get("trial") if switch["restarts"] and switch_steps.is_code_new(switch) else None
    was_running = bool(verdict) and (service.fact() or {}).get("state") == "running"
    needs_journal = can_roll_back or switch["head"] or "takesOver" in switch
    if needs_journal and not run.step("journal", begin, switch, service):
        return
    has_passed = try_target(run, switch, spec, service, trial)
    if has_passed and run.step("confirm", versions.confirm, switch):
        if is_deploy:
            deploys.keep(switch["deploy"])
        if is_new:
            pending_record.announce("switch", versions.deploy_in_use() or "")
        switch_journal.close()
        if verdict and not run.more.get("staysUntried"):
            verdicts.prove(verdict)
        if run.error is not None:
            run.more["switched"] = True
        if is_new:
            history.add(switch, "ok")
        if switch["action"] == "rollback":
            installed_folder.follow_rollback()
        public_record.write()
        run.step("old versions", switch_steps.prune, switch)
        run.step("old tokens", release.forget_tokens, release.load(target["digest"]))
        return
    if "takesOver" in switch:
        switch_undo.return_to_old(run, switch, spec, service)
    elif can_roll_back:
        switch_undo.roll_back(run, switch, spec, service)
    elif switch["head"]:
        switch_undo.undo(run, switch, service, True)
    if verdict:
        verdicts.reject(run, verdict, was_running, spec.get("isLatecomer", False))
    if is_new:
        history.add(switch, run.outcome or "failed", run.error)
        versions.mark_failed(switch)
        public_record.write()


def recover(run: Run, starts: bool) -> bool:
    """Finishes or undoes an interrupted switch. `starts` allows it to restart the daemon."""
    switch = switch_journal.load()
    if switch is None:
        return True
    if state.load().get("confirmed") == switch["id"]:
        switch_journal.close()
        history.add(switch, "ok")
        return True
    content = release.load(switch["fallback"]["digest"])
    if content is None or release.load(switch["target"]["digest"]) is None:
        # A release was deleted by hand, so give up. The `activate` phase stores it again.
        switch_journal.close()
        return True
    # A checkout on an unmounted volume would look deleted, and would be left half switched.
    for point in mounts.missing([content["launch"]["workingDirectory"]]):
        raise Failed(f"{point} is not mounted, so the interrupted switch cannot be undone yet")
    service = services.of(content["manager"], content["startScript"])
    if starts and "takesOver" in switch:
        switch_undo.undo_takeover(run, switch, service)
        is_done = True
    else:
        is_done = switch_undo.undo(run, switch, service, starts and switch["restarts"])
    if switch_journal.load() is None:
        history.add(switch, "interrupted")
        run.note(f"the interrupted switch to {switch['target']['digest']} was undone")
    running_jobs.restarted()
    return is_done
