"""Whether the daemon is up: its service, the owner of its port, and the node ID that it reports."""
import json, time
from agent.machine import inspection
from agent.network import http_get, ports
from agent.services import services


def get(address, port, path, timeout):
    """(HTTP status, JSON object or None, error)."""
    try:
        status, data = http_get.get(address, port, path, timeout)
        body = json.loads(data.decode("utf-8", "replace"))
        return status, body if isinstance(body, dict) else None, None
    except (OSError, ValueError) as error:
        return 0, None, str(error) or type(error).__name__


def text(value):
    return value if isinstance(value, str) else None


def number(value):
    return value if isinstance(value, (int, float)) and not isinstance(value, bool) and value >= 0 else None


def whole(value):
    return None if number(value) is None else int(value)


def names(value):
    return sorted(name for name in value if isinstance(name, str)) if isinstance(value, (list, dict)) else []


def health_fact(address, port, timeout=5, answers=None):
    status, body, error = get(address, port, "/health", timeout)
    said = body or {}
    if answers is not None:
        answers["health"] = said
    return {
        "status": status, "nodeId": text(said.get("node_id")), "role": text(said.get("role")), "leaderId": text(said.get("leader_id")),
        "healthy": said.get("healthy") if isinstance(said.get("healthy"), bool) else None, "activePeers": whole(said.get("active_peers")),
        "uptimeSeconds": number(said.get("uptime_seconds")), "error": error,
    }


def status_fact(address, port, timeout=8, answers=None):
    # The daemon caches this for up to 5 s, too long to tell the state before a restart from the one after.
    status, body, error = get(address, port, "/status?no_cache=true", timeout)
    said = body or {}
    peers = said.get("peers") if isinstance(said.get("peers"), dict) else {}
    alive = {name: True for name, peer in peers.items() if isinstance(peer, dict) and peer.get("is_alive")}
    voters = names(said.get("voter_node_ids"))
    ages = {name: number(peers[name].get("seconds_since_heartbeat")) for name in alive if name in voters or name == said.get("leader_id")}
    disks = {name: number(peers[name].get("disk_percent")) for name in alive}
    mine = said.get("self") if isinstance(said.get("self"), dict) else {}
    if answers is not None:
        answers["self"], answers["peers"] = mine, peers
    return {
        "nodeId": text(said.get("node_id")), "role": text(said.get("role")), "leaderId": text(said.get("leader_id")),
        "effectiveLeaderId": text(said.get("effective_leader_id")),
        "disks": {name: int(used) for name, used in disks.items() if used and used <= 100},
        "version": text(mine.get("version")), "alivePeers": whole(said.get("alive_peers")), "voters": voters,
        "votersAlive": whole(said.get("voters_alive")), "alive": names(alive), "heard": {name: age for name, age in ages.items() if age is not None}, "error": error or (None if status == 200 else "status %d" % status),
    }


def accepts(said: "dict | None") -> bool:
    """Whether anything listens at the daemon's address, by a `health_fact`. The port alone does not tell: a path forwarder has it at other addresses."""
    return said is not None and "Connection refused" not in (said["error"] or "")


def foreign_holders(service, port):
    """Processes on the port that are neither the daemon nor a support service of ours, which may use other addresses."""
    return [pid for pid in ports.holders(port) if not (service.owns(pid) or inspection.is_support_process(pid))]


def own_holders(service, port: int) -> "list[int]":
    """Returns the daemon's processes on the port, which a forwarder has too, at other addresses."""
    return [pid for pid in ports.holders(port) if service.owns(pid) and not inspection.service_of(pid)]


def fault(service, node, address, port, fact=None):
    """Why the daemon is not up, or None. `healthy: false` is up: it means busy. `fact`: the service's, if it was just asked."""
    fact = fact or service.fact()
    if not fact or fact["state"] != "running":
        return "the service is %s" % (fact["detail"] if fact else "absent")
    for pid in foreign_holders(service, port):
        return "port %d is held by %s" % (port, ports.name_of(pid))
    daemons = own_holders(service, port)
    if not daemons:
        return "nothing listens on port %d yet" % port
    if not any(map(service.supervises, daemons)):
        return "the daemon on port %d has outlived its supervisor" % port
    for path, fact in (("/health", health_fact(address, port)), ("/status", status_fact(address, port))):
        if fact["error"] or fact["nodeId"] is None:
            return "%s: %s" % (path, fact["error"] or "status %d without a node_id" % fact["status"])
        if fact["nodeId"] != node:
            return "%s says node_id %s" % (path, fact["nodeId"])
    return None


def lasting_fault(service, node, address, port):
    """Like `fault`, but asks a busy daemon again, so that a slow answer does not cause a restart."""
    seen = fault(service, node, address, port)
    return fault(service, node, address, port) if seen and seen.startswith("/") else seen


def pause(service, port, pid, end):
    """
    Half a second; while the daemon does not listen, until the port's sockets change. To listen is the last thing that it does at its
    start, and to ask its manager costs far more than to ask the kernel. So that wait lasts a second, or up to five while
    the process `pid` lives and the time `end` has not come.
    """
    before = sockets_on(port)
    if own_holders(service, port):
        return time.sleep(0.5)
    for turn in range(50):
        if turn >= 10 and (not pid or inspection.stat_of(pid)[0] is None or time.monotonic() > end):
            return
        time.sleep(0.1)
        if sockets_on(port) != before:
            return


def sockets_on(port: int) -> set:
    return {one for one in ports.listeners() if one[1] == port}


def wait(service, node, address, port, seconds):
    """Waits until the daemon is up. A crash loop ends the wait early, because waiting cannot fix it."""
    from agent.copies import restore_watch
    limit = time.monotonic() + restore_watch.RESTORE_SECONDS
    patience = services.Patience(service, seconds, "healthy")
    while True:
        patience.end += restore_watch.wait(limit)
        fact = service.fact()
        seen = fault(service, node, address, port, fact)
        if seen is None:
            return
        patience.spend(seen, 0, fact)
        pause(service, port, (fact or {}).get("pid"), patience.end)
