"""
Reports on connectivity by querying two local services. The forwarder (the proxy for the daemon's
traffic) knows which network routes to peers work, and Prometheus knows which nodes it can scrape.
"""

from __future__ import annotations

import json
import os
import socket
import time

from agent.network import forwarder_status, http_get
from agent.paths import BASE
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

TARGETS = BASE + "/monitoring/nodes.json"
PROMETHEUS_PORT = 9090
# Wait this long for the forwarder's pings. The caller polls again if some are still pending.
PING_SECONDS = 2.0
# Beyond this many reasons, the remaining nodes are listed under one.
MAX_GROUPS, OTHER_REASONS = 16, "various reasons"
UNREADABLE = (OSError, ValueError, KeyError, TypeError, AttributeError)


def fact(check: dict[str, Any] | None) -> dict[str, Any]:
    """Returns both reports. If `check` is given, the forwarder first pings its untested routes."""
    return {"forwarder": forwarder(check), "monitor": monitor()}


def forwarder(check: dict[str, Any] | None) -> dict[str, Any] | None:
    if not os.path.exists(forwarder_status.FOLDER + "/forwarder.py"):
        return None
    failure: Exception = ValueError("its settings cannot be read")
    for port in forwarder_status.admin_ports():
        try:
            return ask_forwarder(port, check)
        except UNREADABLE as error:
            failure = error
    return no_report(failure)


def ask_forwarder(port: int, check: dict[str, Any] | None) -> dict[str, Any] | None:
    """Returns the forwarder's report, or None if its version has no /check endpoint."""
    url_path = "/check?run=" + ((check or {}).get("run") or "")
    report = get(port, url_path if check is None else url_path + "&ping=1")
    end = time.monotonic() + PING_SECONDS
    while check is not None and report and report["isPinging"] and time.monotonic() < end:
        time.sleep(0.1)
        report = get(port, url_path)
    return report


def monitor() -> dict[str, Any] | None:
    if not os.path.exists(TARGETS) or not os.path.exists(BASE + "/bin/prometheus"):
        return None
    try:
        wanted = [entry["labels"]["node"] for entry in json.loads(files.text_of(TARGETS))]
        answer = get(PROMETHEUS_PORT, "/api/v1/targets?state=active") or {}
        return scrapes(wanted, answer["data"]["activeTargets"])
    except UNREADABLE as error:
        return no_report(error)


def scrapes(wanted: list[str], targets: list[dict[str, Any]]) -> dict[str, Any]:
    """Returns the unscraped nodes, grouped by reason, and any problem scraping Alertmanager."""
    nodes = {one["labels"].get("node"): one for one in targets if one["labels"]["job"] == "node"}
    groups: dict[tuple[str, str], list[str]] = {}
    results = [(node, scrape_of(nodes.get(node))) for node in wanted]
    for node, key in [one for one in results if one[1][0] != "works"]:
        has_room = key in groups or len(groups) < MAX_GROUPS
        groups.setdefault(key if has_room else (key[0], OTHER_REASONS), []).append(node)
    manager = next((one for one in targets if one["labels"]["job"] == "alertmanager"), None)
    state, reason = scrape_of(manager)
    return {
        "problems": [
            {"state": key[0], "reason": key[1], "peers": names} for key, names in groups.items()
        ],
        "alertmanager": None if state == "works" else {"state": state, "reason": reason},
    }


def scrape_of(target: dict[str, Any] | None) -> tuple[str, str]:
    """Returns a scrape's state and error. The address is cut off, so that errors can be grouped."""
    if target is None or target["health"] == "unknown":
        return "untried", ""
    if target["health"] == "up":
        return "works", ""
    from agent.system import redaction

    return "fails", redaction.redact(target["lastError"]).rpartition(": ")[2][:200]


def get(port: int, url_path: str) -> dict[str, Any] | None:
    status, body = http_get.get("127.0.0.1", port, url_path, 3)
    if status == 404:
        return None
    if status != 200:
        raise ValueError(f"it answers with status {status}")
    return dict(json.loads(body.decode("utf-8", "replace")))


def no_report(error: Exception) -> dict[str, Any]:
    """Describes a service that gave no report. A timeout does not prove that it is broken."""
    state = "untried" if isinstance(error, socket.timeout) else "fails"
    return {"silent": {"state": state, "reason": getattr(error, "strerror", None) or str(error)}}
