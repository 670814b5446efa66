"""Support services: they run beside the daemon, under the same manager, and start before it."""
import json, os, re, time
from agent import state
from agent.dry_start import starters, trial
from agent.journal import Failed
from agent.machine import inspection
from agent.paths import BIN, MARK, SUPPORT, TEAM_PREFIX
from agent.services import deadman, handover, oom, previous_code, services, undo
from agent.services.readiness import unready
from agent.system import causes, contents, files

PREFIX = "ringrift-p2p-"
# New code gets this many times its `readySeconds` before it is taken back, because the host may only be busy.
PATIENCE = 3
# tailscaled gets this argument at its next start. components/host/renderService.ts has the same.
TAILSCALED_PORT = "--port=41641"


def folder_of(name):
    return "%s/%s" % (SUPPORT, name)


def known():
    """Names of the support services on the host."""
    return sorted(os.listdir(SUPPORT)) if os.path.isdir(SUPPORT) else []


def own() -> list:
    """Those that are not the team's."""
    return [name for name in known() if not name.startswith(TEAM_PREFIX)]


def load(name, part="service"):
    """The spec that a service was installed with; None when it is missing or unreadable."""
    try:
        return json.loads(files.text_of("%s/%s.json" % (folder_of(name), part)))
    except ValueError:
        return None


def service_for(spec):
    return services.of(spec["manager"], spec["startScript"], PREFIX + spec["name"])


def runner(spec, inherits=False, protects=True, logs_start=True):
    """
    Text of `run`, which the manager starts. Values are quoted for sh, so that they are only data. It
    is sh and not Python, because access to the host must not depend on the daemon's venv. The service gets only these
    variables: a container's own ones belong to its owner.
    @param inherits as in the first version: the service also gets the manager's variables
    @param protects False as in earlier versions: no protection from the out-of-memory killer
    @param logs_start False as in earlier versions: supervisord's log does not show where a start begins
    """
    import shlex
    # The runner of a team's service chooses among the container's variables, as the daemon's launcher does.
    inherits = inherits or "program" in spec
    lines = ["#!/bin/sh", "# %s: edits are overwritten by the next run." % MARK]
    environment = {"LANG": "C.UTF-8", "PATH": BIN + ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
    environment.update({"LOGNAME": spec["user"], "USER": spec["user"], "HOME": files.account(spec["user"]).pw_dir})
    environment.update(spec["environment"], RINGRIFT_P2P_SERVICE=PREFIX + spec["name"])
    variables = []
    for name, value in sorted(environment.items()):
        if not re.match(r"^[A-Za-z_][A-Za-z0-9_]*$", name):
            raise Failed("%r is not a variable name" % name)
        variables.append("%s=%s" % (name, shlex.quote(value)))
    lines += ["export " + variable for variable in variables] if inherits else []
    lines += [oom.LOWER] if protects and not inherits and spec["name"] in oom.SERVICES else []
    lines += [causes.LOG_START] if logs_start and spec.get("manager") in ("supervisord", "own") else []
    lines += ['ulimit -n 65536 2>/dev/null || ulimit -n "$(ulimit -Hn)"', "cd /"]
    words = ["exec"] + ([] if inherits else ["/usr/bin/env", "-i"] + variables) + [shlex.quote(word) for word in spec["argv"]]
    return "\n".join(lines + [" ".join(words), ""])


def earlier_runners(spec: dict) -> tuple:
    versions = ({"inherits": True}, {"protects": False}, {})
    earlier = dict(spec, argv=[word for word in spec["argv"] if word != TAILSCALED_PORT])
    return tuple({runner(earlier), *(runner(earlier, logs_start=False, **options) for options in versions)} - {runner(spec)})


def install(service, text: str) -> "tuple | None":
    """A new score alone needs no restart: upkeep.py gives it to the running process."""
    is_earlier = oom.UNIT_LINE in text and service.text() == text.replace(oom.UNIT_LINE, "") and not service.overrides()
    result = service.install(text)
    return None if is_earlier else result


def missing_secrets(spec):
    """Secret files that are missing or outdated."""
    told = state.load()["secrets"]
    lacking = []
    for path, digest in sorted(spec["secrets"].items()):
        have, record = files.look(path), told.get(path, {})
        if not have or record.get("digest") != digest or record.get("sha256") != have["digest"]:
            lacking.append(path)
    return lacking


def fault(fact, spec):
    """Why a service that says this of itself is not ready, or None."""
    if not fact or fact["state"] != "running":
        return "it is %s" % (fact["detail"] if fact else "absent")
    return unready(spec["ready"], spec["argv"], spec["user"])


def wait(service, spec):
    patience, well = services.Patience(service, spec["readySeconds"], "ready"), None
    while True:
        fact = service.fact()
        seen = fault(fact, spec)
        if seen is not None:
            well = None
            patience.spend(seen, 0.3, fact)
            continue
        pid = fact["pid"]
        # A service that crashes right after its start also seems to run for a moment.
        if pid == well:
            return
        well, patience.end = pid, max(patience.end, time.monotonic() + 2)
        time.sleep(1)


def put_in_place(service, spec):
    """Does everything except the start. None when nothing had to change."""
    folder = folder_of(spec["name"])
    results = [
        contents.put_text(folder + "/run", runner(spec), "0755", earlier_runners(spec)),
        install(service, spec["service"]),
    ]
    # Content that needs a restart. A change of the readiness check alone is not reported.
    files.put(folder + "/service.json", json.dumps(spec, sort_keys=True, indent=1) + "\n")
    return next((result for result in results if result), None)


def check(service, spec: dict) -> None:
    """Raises Refused if the service's `run` or its unit would be replaced by one that does not work."""
    from agent.services import units
    path = folder_of(spec["name"]) + "/run"
    if files.text_of(path) not in ("", runner(spec)):
        starters.check_runner(path, runner(dict(spec, argv=trial.ECHO)), spec["user"])
    units.check(service, spec["service"], path, spec["user"])


def put_checked(service, spec: dict) -> "tuple | None":
    check(service, spec)
    return put_in_place(service, spec)


def keep_previous(specs: list) -> None:
    """Saves the code of the services that are about to get other code. A repair of edits has nothing to return to."""
    for spec in (one for one in specs if one["name"] in previous_code.SERVICES):
        old = load(spec["name"])
        if not old or not services.fits(old["manager"], inspection.init()):
            continue
        if (old["digest"], old["service"]) != (spec["digest"], spec["service"]):
            previous_code.keep(service_for(old), old)


def take_back(service, name: str, restarts: bool) -> tuple:
    previous_code.restore(service, name)
    if restarts:
        service.restart()
        wait(service, load(name))
    return "new code", "previous code"


def started(name):
    return (load(name, "started") or {}).get("digest")


def before_change(specs, manager, start_script):
    """
    {name: undo text} for services that have to restart and may cut off the controller. Taken before the
    first of their files, tools or secrets changes.
    """
    undos = {}
    for spec in (dict(spec, manager=manager, startScript=start_script) for spec in specs if spec["cutsOff"]):
        service, name = service_for(spec), spec["name"]
        if started(name) != spec["digest"] or fault(service.fact(), spec) is not None:
            undos[name] = undo.snapshot(name, service, spec)
    return undos


def converge(run, spec, touched=(), undos={}):
    """Like `install_and_start`, but a service whose new code fails returns to its previous code."""
    name, service = spec["name"], service_for(spec)
    # Its new command may not fit the program that has stayed.
    if any(step["name"] in spec["files"] and "error" in step for step in run.steps):
        return False
    is_first_error = run.error is None
    if install_and_start(run, spec, touched, undos):
        if not missing_secrets(spec):
            previous_code.forget(name)
        return True
    was_restarted = run.steps[-1]["name"] != name + " files"
    paths = previous_code.replaced(service, name)
    if paths:
        is_back = run.step(name + " rollback", take_back, service, name, was_restarted)
        result = "the previous %s is back" if is_back else "the return to the previous %s has failed too"
        if is_first_error:
            run.error = "%s; %s" % (run.error[:700], result % " with ".join(paths))
    return False


def install_and_start(run, spec, touched, undos):
    """
    Installs a service, and restarts it if its content has changed or it is not ready.
    `touched`: paths and tools that this run repaired, so the service may have been started with other content.
    """
    name = spec["name"]
    service = service_for(spec)
    if not run.step(name + " files", put_checked, service, spec):
        return False
    edited = run.steps[-1]["status"] == "changed" or not set(touched).isdisjoint(spec["files"] + spec["tools"] + list(spec["secrets"]))
    lacking = missing_secrets(spec)
    if lacking:
        # The secrets phase will start it. If it runs already, it keeps running with its old secrets.
        run.note("%s waits for %s" % (name, ", ".join(lacking)), until_secrets=True)
        return True
    began = started(name)
    if began == spec["digest"] and not edited and settled(service, spec):
        return True

    def restart():
        was = service.fact()
        if spec["cutsOff"]:
            deadman.arm(name, undos.get(name) or undo.snapshot(name, service, spec), undo.SECONDS)
            run.more.setdefault("armed", []).append(name)
        handover.reclaim(service)
        service.restart()
        files.put(folder_of(name) + "/started.json", json.dumps({"digest": spec["digest"]}) + "\n")
        return (was["detail"] if was else "absent"), "restarted"

    seconds = spec["readySeconds"] * (PATIENCE if previous_code.replaced(service, name) else 1)
    return run.step(name + " restart", restart) and run.step(name + " ready", wait, service, dict(spec, readySeconds=seconds))


def settled(service, spec):
    """Whether the service is ready; waits a moment if its manager is just starting it."""
    for pause in (1, 2, 0):
        if fault(services.recent_fact(service), spec) is None:
            return True
        time.sleep(pause)
    return False


def converge_all(run, specs, manager, start_script, touched=(), undos={}):
    """Installs `specs` in the order of their start, and removes all other support services. The team's belong to the release."""
    wanted = [dict(spec, manager=manager, startScript=start_script, order=number) for number, spec in enumerate(specs)]
    remove_all(run, {spec["name"] for spec in wanted} | (set(known()) - set(own())))
    for spec in wanted:
        converge(run, spec, touched, undos)


def of_secrets():
    """Installed services that read secret files, with their specs."""
    specs = [spec for spec in map(load, known()) if spec and spec["secrets"]]
    return sorted(specs, key=lambda spec: spec["order"])


def forget(run, undos):
    """Removes copies for an undo that is no longer needed: they may contain old secrets."""
    for name in undos:
        if name not in run.more.get("armed", []):
            files.remove_tree(undo.place(name))


def remove(name):
    result = None
    for service in services.here(PREFIX + name):
        result = service.remove() or result
    return files.remove_tree(folder_of(name)) or result


def remove_all(run, keep=(), only=lambda spec: True):
    """Removes services in the reverse order of their start."""
    gone = [(load(name) or {}, name) for name in known() if name not in keep]
    for spec, name in sorted(gone, key=lambda one: -one[0].get("order", 0)):
        if only(spec):
            run.step(name + " removal", remove, name)


def facts(manager, start_script, requests, names=None):
    """Facts about these services; by default about every support service on the host, wanted or not."""
    asked = {request["name"]: request for request in requests}
    found = {}
    for name in own() if names is None else names:
        spec, request = load(name) or {}, asked.get(name, {})
        service = services.of(spec.get("manager") or manager, spec.get("startScript") or start_script, PREFIX + name)
        fact = service.fact() or {"state": "absent", "enabled": None, "pid": None, "startedAt": None, "restarts": 0, "detail": "no service", "alterations": [], "stale": False}
        fact = {key: fact[key] for key in ("state", "enabled", "pid", "startedAt", "restarts", "detail", "alterations", "stale")}
        why = unready(request.get("ready"), spec.get("argv", ()), spec.get("user", "nobody")) if request and fact["state"] == "running" else None
        fact["ready"] = why is None if request and fact["state"] == "running" else None
        altered = contents.alteration(folder_of(name) + "/run", runner(spec), "0755", earlier=earlier_runners(spec)) if spec else None
        fact["alterations"] = fact["alterations"] + [altered] * bool(altered)
        fact["digest"] = started(name) if spec and not altered else None
        # No request has the wanted digest of a team's service, so its unit's text is always reported.
        fact["file"] = service.look(request.get("service") if names is None else "unknown")
        if fact["file"] and "text" in fact["file"] and "service" in spec:
            fact["file"]["madeFrom"] = files.sha(spec["service"].encode())
        fact["lastError"] = why or (None if fact["state"] == "running" else services.why_ended(service))
        found[name] = fact
    return found
