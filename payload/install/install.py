"""Installs or updates this machine as a node of the fleet. It can be run again at any time."""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import subprocess
import sys
import tempfile
from typing import Any

import preflight
from node_folder import InstallError, NodeFolder

BASE = "/opt/ringrift-p2p"
# The path forwarder tells its peers the digest in this file.
INSTALLED_FOLDER = BASE + "/paths/folder"
LOG = "/var/log/ringrift-p2p/agent.log"
EXIT_CODES = "Exit codes: 0 done, 1 failed or waiting for training, 2 wrong usage, 130 interrupted."


def report(verdict: dict[str, Any]) -> None:
    """Prints what a phase of the agent did. Raises InstallError if it failed."""
    changed = [
        step if isinstance(step, str) else step["name"]
        for step in verdict.get("steps", [])
        if isinstance(step, str) or step.get("status") == "changed"
    ]
    if changed and verdict["phase"] != "stage":
        print(f"{verdict['phase']}: changed {', '.join(changed)}", flush=True)
    for note in verdict.get("notes", []):
        # The secrets phase follows.
        if " waits for /" not in note:
            print(f"note: {note}", flush=True)
    if verdict.get("outcome") == "deferred":
        raise InstallError("training runs here; run this again later, or with --end-jobs")
    if not verdict["ok"]:
        back = "; the previous release is back" if verdict.get("rollback", {}).get("ok") else ""
        raise InstallError(f"{verdict['phase']}: {verdict.get('error')}{back} (log: {LOG})")


def run_phase(folder: NodeFolder, phase: str, text: str) -> None:
    """Runs the command that a run sends over SSH."""
    command = folder.manifest["commands"][phase]
    # In a session of its own, so that Ctrl-C does not stop the agent in the middle of a switch.
    agent = subprocess.Popen(
        ["sh", "-c", command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True
    )
    output = agent.communicate(text.encode())[0].decode("utf-8", "replace")
    try:
        verdict = json.loads(output.strip().splitlines()[-1])
    except (IndexError, ValueError):
        raise InstallError(f"{phase}: the agent ended without a result (log: {LOG})") from None
    armed = verdict.get("armed")
    if armed:
        # They undo what may lock a controller out; whoever runs this is on the machine.
        run_phase(folder, "disarm", json.dumps({"node": folder.node, "names": armed}))
    report(verdict)


def stage(folder: NodeFolder, contents: dict[str, str]) -> None:
    request = {"digest": folder.manifest["agent"], "contents": contents}
    request["allowDowngrade"] = folder.allows_downgrade
    run_phase(folder, "stage", f"{folder.agent()}\n{json.dumps(request)}\n")


def on_macos(folder: NodeFolder, action: str, *arguments: object) -> dict[str, Any]:
    """Runs a function of launchd.py with the agent's modules, lock and log. Returns its verdict."""
    with tempfile.TemporaryDirectory() as modules:
        folder.unpack_agent(modules)
        sys.path.insert(0, modules)
        import launchd

        from agent import journal, state, written_by

        os.makedirs(os.path.dirname(LOG), exist_ok=True)
        with open(LOG, "a", encoding="utf-8") as log, contextlib.redirect_stdout(log):
            run = journal.Run(action, folder.node)
            try:
                state.lock()
                written_by.admit(run, folder.allows_downgrade)
                getattr(launchd, action)(run, folder, *arguments)
            except journal.Failed as error:
                run.error = run.error or str(error)
            return dict(run.verdict())


def tell_of_providers(folder: NodeFolder) -> None:
    """Runs provider_notes.py with the agent's modules. Its failure does not undo an installation."""
    script = os.path.join(folder.path, "installer", "provider_notes.py")
    release = json.dumps(folder.activate["release"]).encode()
    with tempfile.TemporaryDirectory() as modules:
        folder.unpack_agent(modules)
        environment = dict(os.environ, PYTHONPATH=modules)
        sys.stdout.flush()
        subprocess.run([sys.executable, "-Bs", script], input=release, env=environment, check=False)


def install(folder: NodeFolder, end_jobs: bool) -> None:
    preflight.check_identity(folder)
    preflight.check_machine(folder)
    if folder.prepare["manager"] == "launchd":
        report(on_macos(folder, "install", preflight.choose_python(folder), end_jobs))
    else:
        preflight.check_tls(folder)
        options = {"endJobs": end_jobs, "operator": os.environ.get("SUDO_USER", "root")}
        stage(folder, folder.staged())
        run_phase(folder, "prepare", json.dumps({**folder.prepare, "logins": folder.logins()}))
        run_phase(folder, "secrets", json.dumps(folder.secrets()))
        run_phase(folder, "activate", json.dumps({**folder.activate, **options}))
    if os.path.isdir(os.path.dirname(INSTALLED_FOLDER)):
        with open(INSTALLED_FOLDER, "w", encoding="ascii") as stream:
            stream.write(folder.manifest["digest"] + "\n")
    tell_of_providers(folder)
    print(f"{folder.node} is installed, and its daemon is healthy")


def uninstall(folder: NodeFolder, end_jobs: bool) -> None:
    if not os.path.isdir(BASE):
        print("no node is installed here")
        return
    if folder.prepare["manager"] == "launchd":
        report(on_macos(folder, "uninstall", end_jobs))
    else:
        stage(folder, {})
        request = {"state": "absent", "node": folder.node, "endJobs": end_jobs}
        run_phase(folder, "activate", json.dumps(request))
    print("the node is removed; its checkout and data stay")


def main() -> int:
    parser = argparse.ArgumentParser(prog="install.sh", description=__doc__, epilog=EXIT_CODES)
    parser.add_argument("--uninstall", action="store_true", help="remove the node; its data stays")
    parser.add_argument("--end-jobs", action="store_true", help="also if that ends training")
    parser.add_argument(
        "--allow-downgrade", action="store_true", help="also if a newer format is installed here"
    )
    options = parser.parse_args()
    os.umask(0o022)
    try:
        if os.geteuid() != 0:
            raise InstallError("this needs root: sudo sh install.sh")
        place = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
        folder = NodeFolder(place, options.allow_downgrade)
        folder.verify()
        preflight.check_format(folder)
        preflight.check_manager(folder)
        (uninstall if options.uninstall else install)(folder, options.end_jobs)
    except (InstallError, OSError) as error:
        print(f"error: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("interrupted; run it again to finish", file=sys.stderr)
        return 130
    return 0


if __name__ == "__main__":
    sys.exit(main())
