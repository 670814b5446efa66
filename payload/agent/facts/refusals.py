"""
Finds the reasons for which `prepare` is certain to refuse a host, each with its remedy. The probe
runs the checks that `prepare` runs, and only where `prepare` would reach them. They change nothing.
What stands in the way of another commit is in source/obstacles.py.
"""

from __future__ import annotations

import os

from agent.firewall import firewall
from agent.git import git
from agent.journal import Failed, Held
from agent.paths import BASE, PYTHON
from agent.python import runtime, venv
from agent.system import files
from agent.system.packages import which

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, Callable, Iterator, Mapping, TypedDict

    class Request(TypedDict, total=False):
        """Lists the fields of a probe's request that the checks read."""

        aiServicePath: str
        source: str | None
        commit: str
        interpreter: str
        user: str
        manager: str | None
        python: Mapping[str, Any]
        files: list[Mapping[str, str]]
        firewall: object

    class Firewall(TypedDict):
        able: bool
        backend: str | None

    class Facts(TypedDict, total=False):
        source: Mapping[str, object] | None
        jobs: Mapping[str, object]
        firewall: Firewall | None


NEEDED_BYTES = 64 << 20


def check_room(path: str) -> None:
    while not os.path.exists(path):
        path = os.path.dirname(path)
    disk = os.statvfs(path)
    free = disk.f_bavail * disk.f_frsize
    if disk.f_blocks > 0 and 0 <= free < NEEDED_BYTES:
        raise Failed(f"less than {NEEDED_BYTES >> 20} MiB are free in {path}; make room there")


def check_service(path: str) -> None:
    if not os.path.isdir(path):
        raise Failed(f"{path} does not exist; correct ringrift_path, or let p2p:source bring it")


def check_python(spec: Mapping[str, Any], service: str, has_changes: bool, is_mac: bool) -> None:
    """Starts the wanted interpreter only if `prepare` would, so most probes start none."""
    path = spec["interpreter"]
    is_gone = (
        path.startswith("/") and not os.path.exists(path) and not venv.is_unchanged(dict(spec))
    )
    if has_changes or is_gone or not os.path.exists(PYTHON):
        from agent.python import runtime_build

        runtime_build.inspect_python(runtime.Wanted(dict(spec, isMac=is_mac), service))


def check_firewall(found: Firewall | None) -> None:
    """`prepare` installs nftables where it is missing, so only one that is there can be judged."""
    has_none = found and found["able"] and not found["backend"]
    if has_none and which("nft") and not firewall.works("iptables"):
        raise Failed(firewall.NO_BACKEND)


def checks(request: Request, facts: Facts) -> Iterator[tuple[str, Callable[[], object]]]:
    """Yields the checks that apply, each with the name of its step in `prepare`."""
    service, source, checkout = request["aiServicePath"], request["source"], facts["source"]
    # `fleet status` does not send the settings, so it learns only of the disk and the interpreter.
    spec = request.get("python") or {"interpreter": request["interpreter"], "user": request["user"]}
    is_mac = request["manager"] == "launchd"
    has_changes = bool(facts.get("jobs", {}).get("changes"))
    yield "disk", lambda: check_room("/opt")
    if source and not os.path.lexists(source + "/.git"):
        yield "source", lambda: git.check_new_checkout(source)
    # On a Mac, the installer chooses the interpreter unless the inventory names one.
    if not is_mac or spec["interpreter"].startswith("/"):
        yield "venv", lambda: check_python(spec, service, has_changes, is_mac)
    if "python" not in request:
        return
    # Another commit may bring the files that the checkout lacks.
    if not source or (checkout and request.get("commit") in (None, checkout["commit"])):
        yield "ai-service", lambda: check_service(service)
        if os.path.isdir(service) and "file" in spec.get("requirements", {}):
            yield "requirements", runtime.Wanted(dict(spec, isMac=is_mac), service).requirements
    for path in (one["path"] for one in request["files"]):
        if not path.startswith(BASE):
            yield path, lambda path=path: files.check_replaceable(path)  # type: ignore[misc]
    if request["firewall"]:
        yield "firewall", lambda: check_firewall(facts["firewall"])


def fact(request: Request, facts: Facts) -> list[dict[str, str]]:
    found = []
    for step, check in checks(request, facts):
        try:
            check()
        except (Failed, Held) as error:
            found.append({"step": step, "text": str(error)[:600]})
    return found[:8]
