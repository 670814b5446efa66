"""
Checks a Mac before the installation, leaving no changes. An "old daemon" is one that we did not
install, and its "managers" are the launchd jobs, cron entries and scripts that keep it running.
"""

from __future__ import annotations

import json
import os
import shlex
import shutil
from typing import Any, Iterator

import data_access
import mac_network
import preflight
from node_folder import NodeFolder, refuse

from agent import state
from agent.daemon import health
from agent.facts import refusals
from agent.git import git_command
from agent.jobs import running_jobs
from agent.journal import Failed
from agent.network import ports
from agent.paths import SECRET_ENV, STATE, VENV
from agent.python import runtime
from agent.services.service_launchd import Launchd
from agent.source import obstacles
from agent.system import contents, shell
from agent.takeover import competitors, old_environment, old_loops, old_processes, succession

PROGRAM_FOLDERS = "/opt/homebrew/bin:/usr/local/bin:/usr/bin"
TAKEOVER_HINT = "to replace it, run pulumi config set p2p:takeover true, and then up"
INSTALL_XCODE_TOOLS = "xcode-select --install"
ALLOW_NO_TORCH = "P2P_ALLOW_NO_TORCH"


def check(folder: NodeFolder, end_jobs: bool, is_pulumi_up: bool) -> dict[str, str]:
    """
    Returns the paths of the programs that the node needs. Raises InstallError with all problems.
    With `is_pulumi_up`, the checks of an old daemon are skipped, because `pulumi up` makes its own.
    """
    # Prefer the current interpreter, so that a different PATH does not cause a daemon restart.
    in_use = runtime.load(VENV).get("interpreter")
    programs = {"python3": preflight.choose_python(folder, in_use)}
    problems = [
        *missing_programs(folder.prepare, programs),
        *start_problems(folder.prepare, programs),
        *mac_network.problems(folder),
        *file_problems(folder),
        *([] if is_pulumi_up else daemon_problems(folder, end_jobs)),
        *([] if is_pulumi_up else loop_problems(folder)),
        *([] if is_pulumi_up else torch_problems(folder, programs["python3"])),
        *data_access.problems(folder, programs["python3"]),
    ]
    refuse(problems)
    return programs


def missing_programs(spec: dict[str, Any], found: dict[str, str]) -> Iterator[str]:
    """Yields a problem for each missing program, and adds the paths of the others to `found`."""
    names = [tool["name"] for tool in spec["tools"] if "wheel" not in tool]
    for name in names + ["rsync"] * bool(spec.get("transfers")):
        path = shutil.which(name, path=PROGRAM_FOLDERS)
        # Apple's own rsync is 2.6.9 or openrsync.
        if path is None or (name == "rsync" and not is_rsync_3(path)):
            yield f"{name} is missing or is Apple's own; run: brew install {name}"
        else:
            found[name] = path


def start_problems(spec: dict[str, Any], programs: dict[str, str]) -> Iterator[str]:
    """Test-runs each program as the user who will run it, and yields the failures."""
    # The agent and the recovery after a power cut use the system's Python, not the daemon's.
    commands = [(["python3", "-Ic", "import json, shutil"], "root", INSTALL_XCODE_TOOLS)]
    if spec["source"]:
        commands.append((["git", "--version"], spec["source"]["owner"], INSTALL_XCODE_TOOLS))
    # Skip rabbitmq-server, which would start the server even with --version.
    for name in sorted(programs.keys() - {"python3", "rabbitmq-server"}):
        users = {one["user"] for one in spec["services"] if name in one["tools"]}
        for user in sorted(users or [spec["python"]["user"]]):
            commands.append(([programs[name], "--version"], user, f"brew reinstall {name}"))
    for argv, user, remedy in commands:
        code, output = shell.run(argv, user=user, quiet=True)
        if code:
            yield f"{argv[0]} does not run as {user} ({shell.last_words(output)}); run: {remedy}"


def is_rsync_3(path: str) -> bool:
    words = shell.run([path, "--version"], user="nobody", quiet=True)[1].split()
    return words[:2] == ["rsync", "version"] and words[2].lstrip("v") >= "3"


def replaced_files(folder: NodeFolder) -> list[str]:
    """Returns the user's existing files that the installation would replace."""
    wanted, known = folder.prepare["files"] + folder.activate["release"]["files"], state.load()
    # A file that is marked `yields` never overwrites the user's own version.
    paths = [one["path"] for one in wanted if not one.get("yields")]
    paths = [path for path in paths if not path.startswith(os.path.dirname(STATE))]
    return [path for path in paths if os.path.lexists(path) and path not in known["originals"]]


def file_problems(folder: NodeFolder) -> Iterator[str]:
    for path in replaced_files(folder):
        if os.path.islink(path) or not os.path.isfile(path):
            yield f"{path} is not a plain file, and ours would replace it; move it away"
    for path in ("/opt", folder.prepare["aiServicePath"]):
        try:
            refusals.check_room(path)
        except Failed as error:
            yield str(error)


def daemon_problems(folder: NodeFolder, end_jobs: bool) -> Iterator[str]:
    """Yields what blocks the new daemon: a port in use, an old daemon, or unwritable folders."""
    port, user = folder.activate["health"]["port"], folder.prepare["python"]["user"]
    listener_pids = health.foreign_holders(Launchd(), port)
    old, survey = old_processes.old_daemon(listener_pids), competitors.survey()
    if listener_pids and not old:
        yield f"port {port} is held by {ports.name_of(listener_pids[0])}; stop that program"
    elif old and not folder.activate["takeover"]:
        names = ", ".join("{kind} {id}".format(**one) for one in survey["competitors"])
        yield f"another daemon has port {port} ({names or 'no known job'}); {TAKEOVER_HINT}"
    elif old and not end_jobs and running_jobs.training():
        yield preflight.TRAINING_RUNS
    for one in (one for one in survey["keptManagers"] if one["runsDaemon"]):
        yield f"{one['file']} runs the old daemon, but {one['why']}; give that a job of its own"
    checkout = folder.prepare["aiServicePath"]
    found = succession.fact(checkout, user, old) or {}
    if found.get("readOnly"):
        yield f"{found['readOnly']} is on a read-only volume; mount that for writing"
    if found.get("foreign"):
        remedy = f"sudo chown -R {user} {shlex.quote(checkout)}"
        yield f"{user} cannot write {found['foreign']['path']}; run: {remedy}"


def has_loop(folder: NodeFolder) -> bool:
    services = folder.activate["release"].get("services", [])
    return any(old_loops.search(word) for one in services for word in one["program"]["argv"])


def loop_problems(folder: NodeFolder) -> Iterator[str]:
    """Yields what would keep our training loop from starting after a takeover."""
    if has_loop(folder) and not state.load()["good"] and (others := old_loops.find()):
        yield f"this Mac has a training loop already: {old_loops.describe(others)}"


def old_environment_of(folder: NodeFolder, **python: str) -> dict[str, Any]:
    """Compares an old daemon's environment with the new one's. Returns {} without an old daemon."""
    old, spec = succession.first_daemon(), {**folder.prepare["python"], **python}
    return old_environment.fact(old["pid"], spec, folder.prepare["aiServicePath"]) if old else {}


def torch_problems(folder: NodeFolder, interpreter: str) -> Iterator[str]:
    found = old_environment_of(folder, interpreter=interpreter)
    if found.get("losesTorch") and os.environ.get(ALLOW_NO_TORCH) not in ("1", "true"):
        remedy = "add torch to p2p:requirements"
        if found["torchPrefix"]:
            script = shlex.quote(found["torchPrefix"] + "/bin/activate")
            remedy = f"add `venv_activate: source {script}` to this host's entry"
        yield (
            f"the new daemon would lack the torch of {found['interpreter']}; {remedy}, and make"
            f" the folder again. To go on without torch: sudo {ALLOW_NO_TORCH}=true sh install.sh"
        )


def lost_variables(folder: NodeFolder) -> list[str]:
    """Returns the old daemon's environment variables that the new daemon would not get."""
    given = set(folder.activate["release"]["launch"]["environment"])
    for file in folder.secrets()["files"]:
        given.update(json.loads(file["content"]) if file["path"].startswith(SECRET_ENV) else ())
    return [name for name in old_environment_of(folder).get("variables", []) if name not in given]


def preview_notes(folder: NodeFolder) -> Iterator[str]:
    """Yields notes on what an installation would replace, and on what might still block it."""
    for path in replaced_files(folder):
        yield f"your {path} will be replaced, and kept in {STATE}/originals"
    wanted = folder.prepare["source"]
    head = wanted and git_command.commit(wanted["path"], contents.ours(), wanted["owner"])
    if head and head["commit"] != wanted["commit"]:
        yield f"the checkout will move from {head['commit'][:12]} to {wanted['commit'][:12]}"
        found = obstacles.fact(wanted["path"], wanted["owner"], head["commit"], wanted["commit"])
        yield from (str(obstacle["text"]) for obstacle in found)
        if head["dirty"]:
            yield "the checkout has local changes, which hold a commit that changes the same files"
    if folder.prepare["python"].get("requirements"):
        yield "the packages of p2p:requirements were not downloaded, so pip may still refuse them"


def old_managers(folder: NodeFolder) -> Iterator[str]:
    survey = competitors.survey()
    advice = "p2p:takeover disables it" if folder.activate["takeover"] else TAKEOVER_HINT
    for one in survey["competitors"]:
        yield f"{one['kind']} {one['id']} manages an old daemon; {advice}"
    for one in survey["keptManagers"]:
        yield f"{one['file']} manages the daemon too, and stays because it {one['why']}"
    if (state.load()["good"] or not has_loop(folder)) and (others := old_loops.find()):
        yield f"no loop in p2p:services can start beside {old_loops.describe(others)}"
    if names := ", ".join(lost_variables(folder)):
        yield f"the new daemon does not get {names}; set those that it needs in p2p:env"
