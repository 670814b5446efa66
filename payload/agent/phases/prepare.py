"""The `prepare` phase: everything that does not restart the daemon."""
import os
from agent import state
from agent.copies import transfers
from agent.daemon import doubled, stale_keys
from agent.dry_start import programs
from agent.facts import refusals
from agent.firewall import firewall
from agent.git import git_damage, next_source
from agent.journal import Run
from agent.machine import host_keys, machine, written_by
from agent.network import proxy
from agent.paths import BASE
from agent.phases import secrets_files, upgrade
from agent.python import requirements, root_python, runtime_build, venv, wheels
from agent.release import prepared
from agent.services import linger, proxy_services, service_own, services, support
from agent.source import source
from agent.system import contents, files, logins, needrestart, tools
from agent.tailnet import tailnet
from agent.takeover import succession
from agent.upkeep import built_on, upkeep
from forwarder.transfers import data_marks


def prepare(run, spec):
    if spec["state"] == "absent":
        return
    code = prepared.digest_of(spec)
    logins.use(spec.get("logins", []))
    way_out = proxy.use_for_downloads(spec)
    try:
        upgrade.upgrade_host(run, spec)
        converge(run, spec)
        proxy.explain(run, way_out)
        if not spec.get("keepsStaged"):
            prepared.record(None if run.error else code)
    finally:
        logins.forget()


def own_supervisor(python: dict, mirror: "str | None") -> "tuple | None":
    result = root_python.converge(python, mirror)
    if result and os.path.exists(service_own.START):
        service_own.Own().update_starter()
    return result


def stage_code(run: Run, spec: dict) -> bool:
    """Fetches the commit, and builds its venv. Returns False if there is no venv."""
    python, mirror = spec["python"], spec["aptMirror"]
    next_source.discard()
    repository = git_damage.checkout_of(spec["aiServicePath"], python["user"])
    if git_damage.find(repository):
        run.step("git refs", git_damage.repair, repository)
    if spec["source"] and not run.step("source", source.converge, spec["source"], mirror, requirements.may_name_files(python.get("requirements", {})), run.note):
        next_source.discard()
    run.step("lingering", linger.converge, python["user"])
    if not runtime_build.converge(run, python, spec["aiServicePath"], mirror, venv_works):
        return False
    if spec["source"] and not any(step["name"] in ("venv", "new venv") and "error" in step for step in run.steps):
        next_source.mark_ready(spec["source"]["commit"])
    return True


def converge(run: Run, spec: dict) -> None:
    if not run.step("disk", refusals.check_room, "/opt"):
        return
    if not own_identity(run, spec["node"]):
        return
    written_by.claim(run, spec)
    # The host may differ from the folder of a self-managed node from here on; that folder's installer writes it again.
    files.remove_tree(BASE + "/paths/folder")
    run.step("needrestart", needrestart.converge)
    run.step("ssh host keys", host_keys.keep, spec["node"])
    host_keys.warn(run)
    python, mirror = spec["python"], spec["aptMirror"]
    # A pending switch needs the commit and the venv that an earlier run has staged.
    if not spec.get("keepsStaged") and not stage_code(run, spec):
        return
    if root_python.is_missing(python) and not run.step("root's venv", own_supervisor, python, mirror):
        return
    # A daemon that is to be replaced has noticed nothing so far.
    if succession.is_due(spec) and (run.error or not run.step(succession.START_STEP, succession.check_start, spec)):
        return
    run.step("owners", succession.follow, spec)
    # Before any service changes: without its library, a new forwarder would lose the relay that the running one has.
    new_wheels = wheels.converge(run, spec)
    if new_wheels is None:
        return
    here = spec["manager"], spec["startScript"]
    undos = support.before_change(spec["services"], *here)
    spec = dict(spec, services=proxy_services.converge(run, spec, undos))
    touched = put_files(run, spec) | new_wheels
    run.step("doubled folder", doubled.converge, spec["aiServicePath"], python["user"])
    if spec.get("transfers"):
        run.step("rsync", transfers.install_rsync, mirror)
        if os.path.isdir(spec["aiServicePath"]):
            run.step("training folder", transfers.make_inbox, spec["transfers"]["inbox"], python["user"])
    run.step("transfers", transfers.converge, spec.get("transfers"))
    before = {tool["name"]: tools.linked(tool["name"]) for tool in spec["tools"]}
    for tool in (tool for tool in spec["tools"] if "wheel" not in tool):
        run.step("%(name)s %(version)s" % tool, tools.install, tool)
        touched |= {tool["name"]} if run.steps[-1]["status"] == "changed" else set()
    is_leaving = state.load()["tailnet"] and "tailscaled" not in [one["name"] for one in spec["services"]]
    # Log out while tailscaled still runs; if that fails, it stays.
    if is_leaving and not run.step("tailnet", tailnet.leave, False, spec["node"]):
        return
    support.converge_all(run, spec["services"], *here, touched, undos)
    if is_leaving:
        run.step("tailnet state", tailnet.forget, spec["node"])
    support.forget(run, undos)
    if spec.get("dropsSecrets"):
        secrets_files.drop(run, set())
    upkeep.converge(run)
    built_on.converge(run, spec)
    # Last, because its dead-man timer starts here and the controller connects again right after.
    firewall.converge(run, spec["firewall"], *here, mirror)
    run.step("old tools", tools.prune, {tool["name"]: tool["version"] for tool in spec["tools"]}, before)


def venv_works(python: dict) -> bool:
    """True where it need not be tried again. A daemon that is down may have a reason that the files do not show."""
    return venv.is_unchanged(python) and any((service.fact() or {}).get("state") == "running" for service in services.here())


def own_identity(run, node):
    """Runs a step only on a machine that was made from another machine's disk. False when it failed."""
    if not machine.is_copy(node):
        return True
    if machine.shows_copied_keys():
        run.note("it has the SSH host keys of the machine that it was copied from; fleet trust --renew %s makes new ones" % node)
    data_marks.disown(BASE + "/paths/state", node)
    return run.step("identity", tailnet.begin_anew, node)


def put_files(run, spec):
    """Returns the paths of those that were changed."""
    service, touched = spec["aiServicePath"], set()
    is_there = os.path.isdir(service) or run.step("ai-service", refusals.check_service, service)
    run.step("previous code", support.keep_previous, spec["services"])
    for one in spec["files"]:
        if is_there or not one["path"].startswith(service + "/"):
            run.step(one["path"], put_file, one, spec["node"])
            touched |= {one["path"]} if run.steps[-1]["status"] == "changed" else set()
    return touched


def put_file(file: dict, node: str) -> "tuple | None":
    programs.check(file, node)
    result = contents.put(file)
    if "readAtStart" in file:
        stale_keys.record(file["readAtStart"])
    return result
