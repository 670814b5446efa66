"""Removes everything that we installed and restores what we replaced. Data and other people's files stay."""
import os
from agent import state
from agent.daemon import doubled
from agent.facts import installation
from agent.firewall import firewall
from agent.journal import Failed
from agent.machine import host_keys, machine
from agent.paths import BASE, LOG_DIR
from agent.services import deadman, linger, program_text, services, support
from agent.source import source
from agent.system import contents, files, packages
from agent.tailnet import tailnet
from agent.takeover import succession, way_back


def check_owner(node: str) -> None:
    """The machine may have got another name since the controller looked."""
    owners = installation.nodes()
    if owners and node not in owners:
        raise Failed("the installation here belongs to %s, not to %s; nothing was removed" % (owners[0], node))


def absent(run, old_daemon: "dict | None" = None, keeps_own_login: bool = False):
    run.step("timers", deadman.disarm_all)
    own_identity(run)
    # Connectors first. What the controller's own connection may depend on comes last.
    support.remove_all(run, only=lambda spec: not spec.get("cutsOff"))
    # While its tailscaled still runs.
    run.step("tailnet", tailnet.leave, not keeps_own_login, run.node)
    run.step("ssh host keys", host_keys.forget, run.node)
    for service in services.here():
        run.step(service.manager, service.remove)
    run.step("firewall", firewall.remove)
    support.remove_all(run)
    run.step("tailnet state", tailnet.clean, run.node)
    for path in state.load()["originals"]:
        run.step(path, contents.put_back, path)
    run.step("git refs", source.remove_refs)
    run.step("doubled folder", doubled.remove)
    run.step("lingering", linger.undo)
    run.step("old managers", way_back.start_old, (succession.place_of(state.load()["good"]) or {}).get("user", "root"))
    if old_daemon:
        run.step(way_back.OLD_DAEMON, way_back.check_return, run, old_daemon)
    run.step("packages", packages.remove_ours)
    dirs = state.load()["dirs"]
    run.step("directories", remove_dirs, dirs)
    # A step that could not be undone keeps its record, so that the next run can undo it.
    if run.error is None:
        program_text.remove_logs()
        run.step(LOG_DIR, files.remove_tree, LOG_DIR)
        run.step(BASE, files.remove_tree, BASE)
        remove_dirs(dirs)
    run.outcome = "absent" if run.error is None else "failed"


def own_identity(run):
    """On a copied disk, the identity is the original machine's, so it must not be logged out."""
    if machine.is_copy(run.node):
        run.step("identity", tailnet.begin_anew, run.node)


def remove_dirs(dirs):
    """Removes the directories that we made, if they are empty."""
    gone = []
    for path in reversed(dirs):
        try:
            os.rmdir(path)
            gone.append(path)
        except OSError:
            continue
    return ("%d of ours" % len(gone), "removed") if gone else None
