"""
Runs the installer's steps through the agent, the program that also configures hosts for Pulumi. Its
main phases are `stage` (store the agent and large files), `prepare` (install), `secrets`, and
`activate` (restart the daemon if needed). Each phase returns a JSON result, the verdict.
"""

from __future__ import annotations

import contextlib
import io
import json
import os
import subprocess
from typing import Any, Iterable, TypedDict

import hold
import launchd
import leader_data
import mac_checks
import new_hosts
import preflight
import program_notes
import provider_notes
import rehearsal
import shell_texts
from leader_check import LeaderCheck
from node_folder import InstallError, NodeFolder, refuse

from agent import journal, main, state
from agent.daemon import stale_keys
from agent.facts import installation
from agent.machine import machine, written_by
from agent.paths import AGENT_LOG, BASE
from agent.release import installed_folder, leadership
from agent.services import services


def print_notes(notes: Iterable[str]) -> None:
    for note in notes:
        print(f"note: {note}", flush=True)


def report(verdict: dict[str, Any]) -> None:
    """Prints what a phase did. Raises InstallError if it failed."""
    changed = [
        step if isinstance(step, str) else step["name"]
        for step in verdict.get("steps", [])
        if isinstance(step, str) or step.get("status") == "changed"
    ]
    if changed and verdict["phase"] != "stage":
        print(f"{verdict['phase']}: changed {', '.join(changed)}", flush=True)
    # Omit notes about missing secrets, because the secrets phase is about to install them.
    outdated = verdict.get("untilSecrets", [])
    print_notes(note for i, note in enumerate(verdict.get("notes", [])) if i not in outdated)
    if verdict.get("outcome") == "deferred":
        raise InstallError(preflight.TRAINING_RUNS)
    if not verdict["ok"]:
        back = "; the previous release is back" if verdict.get("rollback", {}).get("ok") else ""
        raise InstallError(f"{verdict['phase']}: {verdict.get('error')}{back} (log: {AGENT_LOG})")


def run_agent(folder: NodeFolder, phase: str, request: object, prefix: str = "") -> dict[str, Any]:
    """Runs a phase with the command that `pulumi up` uses on Linux, and returns its verdict."""
    command = folder.manifest["commands"][phase]
    # The agent gets its own session, so that Ctrl-C cannot interrupt the switch to a new release.
    agent = subprocess.Popen(
        ["sh", "-c", command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True
    )
    output = agent.communicate(f"{prefix}{json.dumps(request)}\n".encode())[0]
    try:
        verdict: dict[str, Any] = json.loads(output.strip().splitlines()[-1])
    except (IndexError, ValueError):
        raise InstallError(f"{phase}: the agent gave no result (log: {AGENT_LOG})") from None
    if verdict.get("armed"):
        # Cancel the rollback timers that guard against an SSH lockout: this installer runs locally.
        report(run_agent(folder, "disarm", {"node": folder.node, "names": verdict["armed"]}))
    return verdict


def check_stack(folder: NodeFolder) -> None:
    """A cloned disk has the name of the original's stack, which says nothing about the clone."""
    preflight.check_stack(folder, None if machine.is_copy(folder.node) else written_by.stack())


def stage(folder: NodeFolder, contents: dict[str, str]) -> None:
    request = {"digest": folder.manifest["agent"], "contents": contents}
    request["allowDowngrade"] = folder.allows_downgrade
    report(run_agent(folder, "stage", request, folder.agent() + "\n"))


def check(
    folder: NodeFolder, end_jobs: bool = False, is_pulumi_up: bool = False, dry_run: bool = False
) -> dict[str, str]:
    """Raises InstallError unless the node can be installed. On a Mac, returns program paths."""
    preflight.check_identity(folder)
    preflight.check_machine(folder)
    preflight.check_inventory(folder)
    try:
        # Discard the log that the agent's modules print, because the log file does not exist yet.
        with contextlib.redirect_stdout(io.StringIO()):
            refuse(shell_texts.problems(folder))
            if not folder.is_mac:
                preflight.check_tls(folder)
                return {}
            programs = mac_checks.check(folder, end_jobs, is_pulumi_up)
            if dry_run:
                refuse(rehearsal.problems(folder, programs["python3"]))
            return programs
    except journal.Failed as error:
        raise InstallError(str(error)) from error


def prepare(folder: NodeFolder, programs: dict[str, str]) -> dict[str, Any]:
    if not folder.is_mac:
        return run_agent(folder, "prepare", {**folder.prepare, "logins": folder.logins()})

    def prepare_locked(run: journal.Run, _: object) -> None:
        with open(state.lock()):
            written_by.admit(run, folder.allows_downgrade)
            written_by.claim(run, folder.prepare)
            launchd.prepare(run, folder, programs)

    with open(AGENT_LOG, "a", encoding="utf-8") as log, contextlib.redirect_stdout(log):
        run = journal.Run("prepare", folder.node)
        main.guard(run, prepare_locked, folder.prepare)
    return dict(journal.brief(run.verdict(), journal.MOST_OF_VERDICT))


class DaemonFact(TypedDict, total=False):
    pid: int | None
    startedAt: float | None


def daemon_fact(folder: NodeFolder) -> DaemonFact:
    with contextlib.redirect_stdout(io.StringIO()):
        service = services.of(folder.prepare["manager"], folder.prepare["startScript"])
        fact: DaemonFact | None = service.fact()
    return fact or {}


def stale_inventory_keys(folder: NodeFolder) -> list[str]:
    """Returns the keys of the inventory for which the running daemon has an old value."""
    started = daemon_fact(folder).get("startedAt")
    return stale_keys.since(started) if started else []


def operator() -> str:
    return os.environ.get("SUDO_USER", "root")


def restart_reasons(folder: NodeFolder) -> list[str]:
    """Says why the daemon has to restart, even if its release stays the same."""
    reasons = []
    if unknown := new_hosts.unknown_to_leader(folder):
        reasons.append(f"the leader has to restart, to give work to {', '.join(unknown)}")
    if stale := stale_inventory_keys(folder):
        reasons.append(f"the daemon has to restart, to read {', '.join(stale)}")
    return reasons


def activate(folder: NodeFolder, end_jobs: bool) -> None:
    reasons = restart_reasons(folder)
    print_notes(reasons)
    options = {
        "endJobs": end_jobs,
        "operator": operator(),
        "runStart": folder.manifest.get("runStart"),
        "deploy": folder.manifest.get("deploy"),
        **({"restart": True} if reasons else {}),
    }
    report(run_agent(folder, "activate", {**folder.activate, **options}))


def prepare_or_keep(folder: NodeFolder, programs: dict[str, str]) -> dict[str, Any] | None:
    """Prepares the node. If only the code fails, the rest goes on, and this returns the failure."""
    needs_rest = not installed_folder.has_fleet_part(folder.manifest["digest"])
    verdict = prepare(folder, programs)
    if not (needs_rest and hold.has_only_code_failed(verdict)):
        report(verdict)
        return None
    hold.keep_release(folder)
    print_notes([f"{folder.node} keeps its release, because the new one could not be prepared"])
    report(prepare(folder, programs))
    return verdict


def install(
    folder: NodeFolder,
    end_jobs: bool,
    only_checks: bool,
    is_forced: bool = False,
    leaves_data: bool = False,
) -> None:
    if folder.is_mac:
        # Check first that the daemon's user exists, since old_managers runs Python as that user.
        preflight.check_identity(folder)
        preflight.check_machine(folder)
        print_notes(mac_checks.old_managers(folder))
        print_notes(program_notes.about_old_daemon(folder))
    programs = check(folder, end_jobs, dry_run=only_checks)
    why_held = None if is_forced else hold.why_held(folder, programs)
    if why_held:
        hold.keep_release(folder)
        print_notes(
            [f"{folder.node} keeps its release, because {why_held}; --force overrules that"]
        )
    if only_checks:
        print_notes(mac_checks.preview_notes(folder))
        print_notes(program_notes.about_aws(folder))
        print(f"{folder.node} has passed the checks; nothing was changed")
        return
    health = folder.activate["health"]
    leader_check = LeaderCheck(health["address"], health["port"])
    stage(folder, folder.staged())
    new_hosts.remember(folder)
    unbuilt = prepare_or_keep(folder, programs)
    report(run_agent(folder, "secrets", folder.secrets()))
    print_notes(leader_data.fetch(folder, leaves_data))
    old_pid = daemon_fact(folder).get("pid")
    activate(folder, end_jobs)
    new_hosts.forget()
    if why_held or unbuilt:
        installed_folder.report_fleet_part(folder.manifest["digest"])
    else:
        installed_folder.record(folder.manifest["digest"])
    if unbuilt:
        report(unbuilt)
    print_notes(provider_notes.find(folder.activate["release"]))
    print_notes(program_notes.about_aws(folder))
    if leadership.leads(folder.activate["release"]) and not folder.manifest.get("skipsChecks"):
        has_restarted = daemon_fact(folder).get("pid") != old_pid
        if doubt := leader_check.run(has_restarted, folder.manifest["wayBack"]):
            print_notes([f"nothing shows that the leader gives work: {doubt}"])
    print(f"{folder.node} is installed, and its daemon is healthy")


def roll_back(folder: NodeFolder, end_jobs: bool) -> None:
    if not os.path.isdir(BASE):
        raise InstallError("no node is installed here")
    preflight.check_identity(folder)
    stage(folder, {})
    request = {"node": folder.node, "health": folder.activate["health"], "operator": operator()}
    report(run_agent(folder, "rollback", {**request, "endJobs": end_jobs}))
    print(f"{folder.node} is back on its previous release, and its daemon is healthy")


def perform(folder: NodeFolder, phase: str) -> dict[str, Any]:
    """Performs one phase for `pulumi up`, which itself decides when the daemon may restart."""
    programs = check(folder, is_pulumi_up=True)
    stage(folder, folder.staged())
    if phase == "prepare":
        return prepare(folder, programs)
    return run_agent(folder, phase, folder.secrets() if phase == "secrets" else folder.activate)


def uninstall(folder: NodeFolder, end_jobs: bool) -> None:
    if not os.path.isdir(BASE):
        print("no node is installed here")
        return
    stage(folder, {})
    # On a Mac, remove whichever node is installed, even if this bundle is for another node.
    node = (folder.is_mac and installation.release_node()) or folder.node
    request = {"state": "absent", "node": node, "endJobs": end_jobs, "keepsOwnLogin": True}
    verdict = run_agent(folder, "activate", {**request, "oldDaemon": folder.activate["health"]})
    report(verdict)
    if verdict.get("oldDaemonAnswers") is False:
        print("warning: the old managers are back, but the old daemon does not answer; see its log")
    print("the node is removed; its checkout and data stay")
