"""Drift that the host can detect by itself: what was changed by hand since the last run. A preview compares with the configuration."""
import sys, time
from agent import state
from agent.firewall import firewall
from agent.guards import guards
from agent.release import release
from agent.services import support
from agent.system import contents, files, tools

# Seconds between two searches.
SHORTEST_PAUSE, LONGEST_PAUSE = 15, 600


def of_daemon(service):
    """`service`: the daemon's state as its service manager reports it; None if there is no service."""
    fact = release.fact()
    found = [one["what"] for one in fact["altered"] + (service["alterations"] if service else [])]
    found += ["release.json"] * (fact["text"] is not None)
    # A new drop-in that systemd has not read yet also makes the unit stale.
    found += ["the daemon's unit"] * bool(service and service["stale"] and not service["alterations"])
    wanted = release.load(fact["current"]) if fact["current"] else None
    return found + [spec["path"] for spec in (wanted or {}).get("files", []) if not spec.get("yields") and not files.in_order(spec)]


def of_services():
    found = []
    for name in support.known():
        spec = support.load(name)
        if spec is None:
            found.append("service " + name)
            continue
        service = support.service_for(spec)
        # A service that its manager does not know is not ready: p2p_service_ready reports that.
        fact = service.fact() or {"alterations": [], "stale": False}
        is_edited = bool(service.path) and service.text() != spec["service"]
        runner = contents.alteration(support.folder_of(name) + "/run", support.runner(spec), "0755", earlier=support.earlier_runners(spec))
        if is_edited or runner or fact["alterations"] or fact["stale"]:
            found.append("service " + name)
    return found


def of_files():
    """Secrets and staged files. A missing file is not counted, because a run may have removed it."""
    memory = state.load()
    wanted = {path: told["sha256"] for path, told in memory["secrets"].items() if told.get("sha256")}
    wanted.update((path, digest) for path, digest in memory["placed"].items() if path not in memory.get("yields", []))
    looked = {path: files.look(path) for path in sorted(wanted)}
    return [path for path, have in looked.items() if have and have["digest"] != wanted[path]]


def of_tools():
    return [name for name, fact in sorted(tools.facts().items()) if not fact["intact"]]


def of_firewall():
    fact = firewall.facts(None, None, None)
    return ["firewall rules"] if fact and fact["able"] and fact["state"] != "intact" else []


def of_venvs() -> list:
    return [guard.step for guard in guards.ALL if guard.unguarded_venvs()]


def search(service: "dict | None") -> list:
    """If one check fails, the others still count."""
    found = []
    for kind in (lambda: of_daemon(service), of_services, of_files, of_tools, of_firewall, of_venvs):
        try:
            found += kind()
        except Exception as error:
            print("alterations: %s: %s" % (type(error).__name__, error), file=sys.stderr, flush=True)
    return found


class DriftWatch:
    """Compares the daemon's service file in every round, as `fleet status` does. The rest is expensive, and searched every ten minutes."""

    def __init__(self, daemon: object) -> None:
        self._daemon, self._found, self._next_search, self._pause = daemon, [], 0.0, LONGEST_PAUSE

    def look(self) -> list:
        service = self._daemon.running and self._daemon.running.service
        if time.monotonic() >= self._next_search:
            self._next_search = time.monotonic() + LONGEST_PAUSE
            before, self._found = self._found, search(service and service.fact())
            # What a search finds in the middle of a run is soon gone, so new findings are checked again early.
            is_new = self._found and self._found != before
            self._pause = SHORTEST_PAUSE if is_new else min(2 * self._pause, LONGEST_PAUSE) if self._found else LONGEST_PAUSE
            self._next_search = time.monotonic() + self._pause
        is_edited = service and release.is_service_edited(service)
        found = self._found + ([service.path] if is_edited and service.path not in self._found else [])
        return [("p2p_drift", {}, len(found)), ("p2p_drift_info", {"what": named(found)}, 1 if found else None)]


def named(found, most=3):
    rest = len(found) - most
    return ", ".join(found[:most]) + (" and %d more" % rest if rest > 0 else "")
