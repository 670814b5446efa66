"""Switches the release, restarts the daemon if anything that it was started from has changed, and waits for health."""
import time
from agent import state
from agent.copies import restore_watch
from agent.daemon import health
from agent.dry_start import programs, starters
from agent.git import daemon_code
from agent.jobs import drain, running_jobs
from agent.journal import Failed, Run
from agent.machine import host_keys
from agent.network import ports
from agent.paths import VENV
from agent.python import local_packages, runtime, runtime_switch
from agent.release import history, kept, release, versions
from agent.services import program_text, service_own, services, support, team_services, units
from agent.source import obstacles
from agent.switch import switch_steps, switching, team_control
from agent.takeover import competitors, old_processes, succession, way_back

# components/host/shell.ts has the same.
COMMAND_SECONDS = 900


class Blocked(Failed):
    """Another process holds the port."""


def port_is_free_or_ours(service, port):
    # While its manager is starting the daemon, its pid is not reported yet, so the process seems to belong to no service.
    for pause in (1, 2, 0):
        foreign = health.foreign_holders(service, port)
        if not foreign:
            return
        time.sleep(pause)
    raise Blocked("port %d: blocked by %s" % (port, ", ".join(map(ports.name_of, foreign))))


def check_port(run: Run, spec: dict, service) -> bool:
    if run.step("port", port_is_free_or_ours, service, spec["health"]["port"]):
        return True
    run.outcome = "blocked"
    return False


def needs_restart(spec: dict, service, same_as: "str | None" = None) -> bool:
    """For the release's settings or the daemon's health. A daemon that is in order is not restarted."""
    was, before = service.fact() or {}, release.current()
    if not release.starts_alike(spec["digest"], before, same_as) or release.runs(before, was.get("pid")) is False:
        return True
    # The process may have loaded empty modules from the damaged venv.
    if state.load().get("hasReplacedVenv"):
        return True
    if release.tampered_since(was.get("startedAt"), service, spec["release"]["service"]):
        return True
    return health.lasting_fault(service, spec["node"], spec["health"]["address"], spec["health"]["port"]) is not None


def plan(run: Run, spec: dict, target: dict, venv: "str | None") -> dict:
    """The switch to a version (see switching.py). `venv`: the one to return to."""
    intact = next((one for one in (state.load()["good"], release.current()) if release.intact(one)), None)
    digest = intact or target["digest"]
    head = switch_steps.repository_of(release.load(target["digest"])).head() if target["commit"] else None
    if target["commit"] and not head:
        raise Failed("there is no checkout for the commit %s" % target["commit"][:12])
    # Where `p2p:source` was not set, the release has run on whatever is checked out.
    commit = versions.commit_of(intact)
    if target["commit"] and not commit:
        commit = switch_steps.repository_of(release.load(digest)).head()
    # A saved plan that the plugin applies has no time, only the nonce.
    run_name = spec.get("runStart") or next(iter(spec.get("drift") or {}), None)
    return {
        "id": run.id, "action": "up", "operator": spec.get("operator"), "run": run_name, "target": target,
        "fallback": {"digest": digest, "commit": commit, "venv": venv}, "head": None if head == target["commit"] else head,
    }


def same_code(switch: dict, spec: dict) -> "str | None":
    """Returns the commit in use, if the switch moves the checkout on from it and changes nothing that the daemon uses."""
    target, running = switch["target"], versions.commit_of(state.load()["good"])
    if "daemonPaths" not in spec or target["venv"] or not running or switch["head"] != running:
        return None
    repository, paths = switch_steps.repository_of(spec["release"]), spec["daemonPaths"]
    # Whatever else the requirements name has brought a new venv, if it has changed.
    editable = local_packages.editable_code(runtime.load(VENV).get("objects", {}), spec["release"]["launch"]["workingDirectory"], repository.path, paths)
    return running if daemon_code.is_same(repository, running, target["commit"], paths, editable) else None


def within_time_limit(spec: dict) -> dict:
    """Shortens the wait for training to what the command's time limit leaves of it."""
    stop = program_text.stop_seconds((release.load(release.current()) or {}).get("service", ""))
    left = COMMAND_SECONDS - 40 - stop - spec["health"]["deadlineSeconds"] - spec.get("soakSeconds", 0)
    left -= sum(spec.get("checks", {}).get(key, 0) for key in ("extraSeconds", "commandSeconds"))
    return dict(spec, drainSeconds=max(0, min(spec.get("drainSeconds", 0), left)))


def may_switch(run: Run, switch: dict, spec: dict, service) -> bool:
    """False where the host has to stay as it is. Local changes are looked for last, because training may take long."""
    if not switching.check_mounts(run, switch["target"]["digest"]):
        return False
    if not team_control.may_stop_loop(run, switch):
        return False
    # An edit of our own program may be what supervisord refuses, and the switch repairs that.
    is_checked = switch["restarts"] and service.manager == "supervisord" and service.text() in ("", release.load(switch["target"]["digest"])["service"])
    if is_checked and not run.step("supervisord", service.check):
        return False
    if switch["restarts"] and not running_jobs.may_restart(run, within_time_limit(spec), service):
        history.add(switch, "deferred")
        return False
    return run.step("source", switching.check_checkout, switch)


def end_drain(run: Run) -> None:
    """That of a deferred host is left to `running_jobs`."""
    if run.outcome != "deferred":
        running_jobs.restarted()


def store(spec: dict, service) -> "tuple | None":
    """Stores the release, and tries the files that a switch to it would replace, while the daemon still runs."""
    content = spec["release"]
    starters.check_launcher(release.TEXT)
    result = release.store(spec["digest"], content)
    service_own.check_starter()
    units.check(service, content["service"], starters.LAUNCHER, content["user"])
    for one in content["files"]:
        programs.check(one, spec["node"])
    for one in team_services.specs_of(spec["digest"]):
        support.check(support.service_for(one), one)
    return result


def activate(run, spec):
    keeps_release = spec.get("keepsRelease")
    if keeps_release:
        spec = kept.spec_of(spec)
    digest, content = spec["digest"], spec["release"]
    run.more["release"] = release.current() or ""
    service = services.of(content["manager"], content["startScript"])
    if not spec["takeover"]:
        # A run has named them from its probe. An installer makes none.
        for one in [] if spec.get("runStart") else competitors.find():
            run.note("competes: %(kind)s %(id)s (%(detail)s)" % one)
        if not check_port(run, spec, service):
            return
    if not run.step("release", store, spec, service):
        return
    old_venv, new_venv = (None, None) if keeps_release else runtime_switch.plan()
    switch = plan(run, spec, {"digest": digest, "commit": versions.commit_of(digest), "venv": new_venv}, old_venv)
    if keeps_release:
        # Like a restart, this leaves the checkout where it is.
        switch.update(head=None, keepsRelease=True)
    same_as = same_code(switch, spec)
    is_other_code = bool(switch["head"] and not same_as or new_venv)
    if is_other_code and spec.get("expectsSameCode"):
        run.step("source", obstacles.hold_for, ["the commit needs a restart after all, for which this run has not planned; run `up` again"])
        return
    switch["restarts"] = is_other_code or bool(spec.get("restart")) or needs_restart(spec, service, same_as)
    if same_as and release.starts_alike(digest, release.current(), same_as):
        switch["sameAs"] = same_as
    if same_as and not switch["restarts"]:
        release.note_same_code(services.recent_fact(service).get("pid"), [same_as, switch["target"]["commit"]])
    try:
        if not may_switch(run, switch, spec, service):
            return
        old = old_processes.old_daemon(health.foreign_holders(service, spec["health"]["port"])) or succession.first_daemon()
        if spec["takeover"] and not state.load()["good"] and (old or state.load().get("oldDaemon")):
            switch.update(takesOver=True, oldDaemon=old and {key: old[key] for key in ("user", "folder")})
        elif spec["takeover"]:
            run.step("old managers", way_back.stop_old, content, old)
            if not check_port(run, spec, service):
                return
        # The new daemon has to claim, above all on the canary.
        drain.end_for_switch(spec)
        began = time.time()
        switching.perform(run, switch, spec, service)
        restore_watch.note(run, began)
    finally:
        end_drain(run)
    run.more["release"] = release.current() or ""
    # A start script that this run has made must restore the host keys too.
    run.step("ssh host keys", host_keys.keep, spec["node"])
    # A unit is enabled when it is installed.
    fact = service.manager != "systemd" and service.fact()
    if fact and not fact["enabled"]:
        run.note("not started at boot: " + (fact["boot"] or "there is no start script, or it is no shell script"))
