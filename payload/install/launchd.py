"""
Installs a node on macOS. The agent's phases need systemd or supervisord, and /proc, so this uses
those of its modules that need neither.
"""

from __future__ import annotations

import os
import shutil
import time
from typing import Any, Callable

import launchd_services
from launchd_job import Job
from node_folder import NodeFolder

from agent import state
from agent.journal import Failed, Run
from agent.network import transfers
from agent.paths import BASE, BIN, DAEMON_LOG, LOG_DIR, PYTHON, VENV
from agent.phases import absent, secrets_files
from agent.python import data_guard, runtime, runtime_build, runtime_switch, venv, wheels
from agent.release import health, leadership, release, restore_watch
from agent.services import services, support
from agent.services.readiness import unready
from agent.source import doubled
from agent.system import contents, files, logins, shell

DAEMON = "node"
PROGRAM_FOLDERS = ("/opt/homebrew/bin", "/usr/local/bin", "/usr/bin")


def install(run: Run, folder: NodeFolder, python: str, end_jobs: bool) -> None:
    spec = folder.prepare
    programs: dict[str, str] = {}
    is_ready = (
        run.step(data_guard.STEP, data_guard.converge)
        and run.step("checkout", check_checkout, spec["source"])
        and run.step("programs", find_programs, spec, programs)
        and may_stop(run, folder, end_jobs or not is_restart_due(folder, python))
    )
    if not is_ready:
        return
    files.remove_tree(BASE + "/paths/folder")
    logins.use(folder.logins())
    try:
        if not converge_venv(run, folder, python, end_jobs):
            return
        wheels.converge(run, spec)
    finally:
        logins.forget()
    if run.error is None:
        put_files(run, folder, programs)
    if run.error is None:
        start_support(run, spec["services"], folder.activate["release"].get("services", []))
        wheels.prune(spec)
    if run.error is None:
        start_daemon(run, folder, python)
    if run.error is None:
        launchd_services.start_all(run, folder.activate["digest"])


def uninstall(run: Run, folder: NodeFolder, end_jobs: bool) -> None:
    if not may_stop(run, folder, end_jobs):
        return
    for name in [DAEMON, *support.known()]:
        run.step(name, Job(name).remove)
    if run.error is not None:
        return
    for path in state.load()["originals"]:
        run.step(path, contents.put_back, path)
    run.step("doubled folder", doubled.remove)
    if run.error is None:
        made = state.load()["dirs"]
        run.step(LOG_DIR, files.remove_tree, LOG_DIR)
        run.step(BASE, files.remove_tree, BASE)
        absent.remove_dirs(made)


def may_stop(run: Run, folder: NodeFolder, is_allowed: bool) -> bool:
    where = folder.activate["health"]
    body = None if is_allowed else health.get(where["address"], where["port"], "/health", 10)[1]
    if body and body.get("training_jobs") and not launchd_services.is_only_service():
        run.outcome = "deferred"
    return run.outcome is None


def check_checkout(source: dict[str, str] | None) -> None:
    """The checkout is left to the team, but its daemon would report the commit of `p2p:source`."""
    if source is None:
        return
    command = ["git", "-C", source["path"], "rev-parse", "HEAD"]
    if shell.run(command, user=source["owner"], quiet=True)[1].strip() != source["commit"]:
        raise Failed(f"p2p:source wants {source['commit']}; check it out in {source['path']}")


def find_programs(spec: dict[str, Any], found: dict[str, str]) -> None:
    """The stack's own downloads are for Linux."""
    names = [tool["name"] for tool in spec["tools"] if "wheel" not in tool]
    for name in names + ["rsync"] * bool(spec.get("transfers")):
        path = shutil.which(name, path=":".join(PROGRAM_FOLDERS))
        # Apple's own rsync is 2.6.9 or openrsync.
        if path is None or (name == "rsync" and not is_rsync_3(path)):
            raise Failed(f"{name} is missing or is Apple's own; run: brew install {name}")
        found[name] = path


def is_rsync_3(path: str) -> bool:
    words = shell.run([path, "--version"], user="nobody", quiet=True)[1].split()
    return words[:2] == ["rsync", "version"] and words[2].lstrip("v") >= "3"


def wanted_venv(spec: dict[str, Any], python: str) -> runtime.Wanted:
    asked = dict(spec["python"], interpreter=python)
    return runtime.Wanted(asked, spec["aiServicePath"], is_mac=True)


def venv_key(wanted: runtime.Wanted) -> list[Any]:
    """What the venv is built from; a change restarts everything that runs on it."""
    python = wanted.interpreter
    return [python, os.path.realpath(python), wanted.requirements().digest()]


def has_venv(wanted: runtime.Wanted) -> bool:
    if state.load().get("launchdVenv") != venv_key(wanted) or not os.path.exists(PYTHON):
        return False
    return not runtime.has_other_sources(wanted, wanted.requirements(), runtime.load(VENV))


def converge_venv(run: Run, folder: NodeFolder, python: str, end_jobs: bool) -> bool:
    """Builds a new one beside the one in use. Returns whether the wanted one is in use."""
    wanted = wanted_venv(folder.prepare, python)
    if has_venv(wanted):
        runtime_build.keep_venv(wanted)
    else:
        changes = [runtime.drift("venv", python, "absent or other")]
        is_built = run.step("venv", runtime_build.build, wanted, changes, None)
        # Training may have begun during the build.
        if not (is_built and may_stop(run, folder, end_jobs)):
            return False
        state.update(launchdVenv=None, launchdStarted={})
        if runtime_switch.is_pending():
            runtime_build.switch_now()
        state.update(launchdVenv=venv_key(wanted))
    venv.converge(run, wanted.spec, None)
    return run.error is None


def put_files(run: Run, folder: NodeFolder, programs: dict[str, str]) -> None:
    spec, user = folder.prepare, folder.prepare["python"]["user"]
    for digest, packed in folder.staged().items():
        contents.keep(digest, packed)
    for file in spec["files"]:
        run.step(file["path"], contents.put, file)
    for name, path in programs.items():
        run.step(name, link, path, f"{BIN}/{name}")
    run.step("doubled folder", doubled.converge, spec["aiServicePath"], user)
    if spec.get("transfers"):
        run.step("training folder", transfers.make_inbox, spec["transfers"]["inbox"], user)
    run.step("transfers", transfers.converge, spec.get("transfers"))
    secrets_files.write_all(run, folder.secrets())


def link(target: str, path: str) -> tuple[str, str] | None:
    if os.path.islink(path) and os.readlink(path) == target:
        return None
    files.make_dirs(BIN)
    files.remove_tree(path)
    os.symlink(target, path)
    return "absent or other", target


def start_support(run: Run, specs: list[dict[str, Any]], of_team: list[dict[str, Any]]) -> None:
    names = [spec["name"] for spec in specs + of_team]
    for name in support.known():
        if name not in names and run.step(name + " removal", Job(name).remove):
            files.remove_tree(support.folder_of(name))
    touched = {step["name"] for step in run.steps if step["status"] == "changed"}
    # The forwarder is not ready before the loopback has its addresses.
    for spec in sorted(specs, key=lambda spec: spec["name"] != "loopback"):
        start_service(run, spec, not touched.isdisjoint([*spec["files"], *spec["secrets"]]))


def start_service(run: Run, spec: dict[str, Any], is_edited: bool) -> None:
    name = spec["name"]
    is_edited |= bool(files.put(support.folder_of(name) + "/run", support.runner(spec), "0755"))
    is_edited |= Job(name).write(spec["service"])

    def fault() -> Any:
        return unready(spec["ready"], spec["argv"], spec["user"])

    if is_edited or not is_started(name, spec["digest"]) or fault():
        start(run, name, spec["digest"], fault, spec["readySeconds"], f"{LOG_DIR}/{name}.log")


def daemon_key(folder: NodeFolder) -> str:
    return str(files.digest_of(release.start_of(folder.activate["release"])))


def is_restart_due(folder: NodeFolder, python: str) -> bool:
    is_same_venv = has_venv(wanted_venv(folder.prepare, python))
    return not (is_same_venv and any(is_started(DAEMON, key) for key in keys_alike(folder)))


def keys_alike(folder: NodeFolder) -> list[str]:
    """The folder's key, and those of kept releases that also have the leader's name."""
    wanted = release.start_of(folder.activate["release"])
    kept = [release.start_of(one) for one in map(release.load, release.kept()) if one]
    alike = [one for one in kept if leadership.without_leader_name(one) == wanted]
    return [daemon_key(folder), *map(files.digest_of, alike)]


def start_daemon(run: Run, folder: NodeFolder, python: str) -> None:
    digest, content, where = (folder.activate[key] for key in ("digest", "release", "health"))

    def fault() -> str | None:
        answer = health.health_fact(where["address"], where["port"])
        if answer["nodeId"] == folder.node:
            return None
        return f"/health: {answer['error'] or 'answers as ' + str(answer['nodeId'])}"

    def check_port() -> None:
        is_taken = health.get(where["address"], where["port"], "/health", 5)[0] != 0
        if is_taken and not Job(DAEMON).is_loaded():
            raise Failed(f"another daemon answers on port {where['port']}; stop it first")

    is_in_place = (
        run.step("port", check_port)
        and run.step("release", release.store, digest, content)
        and run.step("node files", release.put_files, content)
        and run.step("current", release.switch, digest)
    )
    if not is_in_place:
        return
    if Job(DAEMON).write(content["service"]) or is_restart_due(folder, python) or fault():
        began = time.time()
        start(run, DAEMON, daemon_key(folder), fault, where["deadlineSeconds"], DAEMON_LOG)
        restore_watch.note(run, began)
    else:
        record_start(DAEMON, daemon_key(folder))
    if run.error is None:
        run.step("old secrets", release.forget_tokens, content)
        run.step("old releases", release.prune, {digest})


def is_started(name: str, key: str) -> bool:
    return state.load().get("launchdStarted", {}).get(name) == key and Job(name).is_loaded()


def start(
    run: Run, name: str, key: str, fault: Callable[[], str | None], seconds: int, log: str
) -> None:
    def wait() -> None:
        end = time.monotonic() + seconds
        while (why := fault()) is not None:
            if name == DAEMON:
                end += restore_watch.wait(float("inf"))
            if time.monotonic() > end:
                error = services.last_error(tail(log))
                raise Failed(f"not ready within {seconds} s: {error or why} (log: {log})")
            time.sleep(0.5)

    if run.step(name + " restart", Job(name).restart) and run.step(name + " ready", wait):
        record_start(name, key)


def record_start(name: str, key: str) -> None:
    state.update(launchdStarted={**state.load().get("launchdStarted", {}), name: key})


def tail(path: str) -> str:
    with open(path, "rb") as stream:
        stream.seek(max(0, os.path.getsize(path) - 8192))
        return stream.read().decode("utf-8", "replace")
