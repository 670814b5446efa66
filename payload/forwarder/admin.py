"""What the forwarder says about itself, on loopback only: /ready, /status, /summary, /check, /events, metrics. It changes no settings."""
import json, os, time
from forwarder.http.exchange import error
from forwarder.http.http1 import write_head
from forwarder.http.request_server import RequestServer
from forwarder.relay.relay_report import relay_summary
from forwarder.routing.file_paths import tunnelled_sources
from forwarder.routing.inbound import METRICS, METRICS_TYPE
from forwarder.routing.path_check import PathCheck

HOSTS = {b"127.0.0.1", b"localhost", b"[::1]"}
# What the exporter knows about this host, and the seconds after which it is no news any more.
FACTS, FRESH = ("/private/var/run" if os.uname().sysname == "Darwin" else "/run") + "/ringrift-p2p/metrics.prom", 180


class Admin(RequestServer):
    title = "state page"

    def __init__(self, fleet):
        super().__init__(fleet, fleet.desk)
        self.check = PathCheck(fleet)

    async def next_head(self, wire):
        wire.deadline = time.monotonic() + 10
        return await wire.head()

    async def answer(self, wire, request):
        # A page in a browser on this host must not read it under a name of its own.
        host = (request.value(b"host") or b"").rsplit(b":", 1)[0].lower()
        if request.method not in (b"GET", b"HEAD") or host not in HOSTS:
            error(wire, 405 if host in HOSTS else 403, "only GET from this host")
        else:
            self._show(wire, request)
        return False

    def _show(self, wire, request):
        fleet, path, kind = self.fleet, request.target.split(b"?")[0], b"application/json"
        if path == METRICS:
            status, body, kind = 200, self.metrics(), METRICS_TYPE
        elif path == b"/ready":
            waiting = fleet.waiting()
            status, body = (503 if waiting else 200), {"ready": not waiting, "waiting": waiting, "notListening": fleet.listeners.unbound}
            # payload/install/loopback.sh adds every node's address on this page to a Mac's loopback.
            body["guests"] = fleet.door.guest_addresses()
        elif path == b"/status":
            status, body = 200, {**summary(fleet), "peers": {name: show_peer(peer) for name, peer in fleet.peers.items()}}
        elif path == b"/summary":
            status, body = 200, summary(fleet)
        elif path == b"/check":
            status, body = (200, self.check.answer(request.target)) if fleet.settings else (503, {"error": "no settings"})
        elif path == b"/events":
            status, body = 200, {"events": list(fleet.events.list)}
        else:
            status, body = 404, {"error": "no such page"}
        text = body if kind == METRICS_TYPE else json.dumps(body).encode() + b"\n"
        first = b"HTTP/1.1 %d %s" % (status, {200: b"OK", 404: b"Not Found"}.get(status, b"Service Unavailable"))
        lines = [b"Content-Type: " + kind, b"Content-Length: %d" % len(text), b"Connection: close"]
        wire.send(write_head(first, lines) + (b"" if request.method == b"HEAD" else text))

    def metrics(self):
        """
        For Prometheus: the forwarder's own, and behind them the exporter's facts. A daemon that hangs, or an exporter that
        has ended, does not look like a host that is down.
        """
        facts = fresh_facts()
        peers = {name: peer.choice for name, peer in sorted(self.fleet.peers.items()) if peer.node.watched}
        lines = ["p2p_forwarder_ready %d" % (not self.fleet.waiting()), "p2p_exporter_up %d" % bool(facts), "p2p_time_seconds %.3f" % time.time()]
        # Both are names, so that nothing in them has to be quoted.
        lines += ['p2p_path_up{path="%s",peer="%s"} %d' % (path.key, name, path.up is True) for name, choice in peers.items() for path in choice.paths]
        lines += ['p2p_path_active{path="%s",peer="%s"} 1' % (choice.active.key, name) for name, choice in peers.items() if choice.active]
        kept = self.fleet.results.report()
        lines += ['p2p_results_kept{state="%s"} %d' % (state, kept[state]) for state in ("waiting", "refused")]
        lines.append("p2p_role_refusals_total %d" % self.fleet.trust.refusals.total)
        return "\n".join(lines).encode() + b"\n" + facts


def fresh_facts():
    """Empty where there is no exporter, or it has written nothing for long."""
    try:
        with open(FACTS, "rb") as stream:
            return stream.read() if time.time() - os.fstat(stream.fileno()).st_mtime < FRESH else b""
    except OSError:
        return b""


def show_peer(peer):
    now = time.monotonic()

    def ago(moment):
        return None if moment is None else round(now - moment, 1)

    active = peer.choice.active
    return {
        "loopback": peer.node.loopback,
        "watched": peer.node.watched,
        "active": active.key if active else None,
        "reachable": peer.choice.reachable(),
        "daemon": peer.daemon,
        "requests": peer.under_way,
        "paths": [
            {
                "path": path.key,
                "address": peer.routes[path.key].way.shown,
                "up": path.up,
                "milliseconds": None if path.milliseconds is None else round(path.milliseconds, 2),
                "goodSecondsAgo": ago(path.last_good),
                "missSecondsAgo": ago(path.last_miss),
                "misses": path.misses,
                "reason": path.reason,
            }
            for path in peer.choice.paths
        ],
    }


def summary(fleet):
    """What `fleet status` wants to know: few bytes, however many nodes there are."""
    settings = fleet.settings
    watched = {name: peer for name, peer in fleet.peers.items() if peer.node.watched}
    return {
        "node": settings.node if settings else None,
        "pid": os.getpid(),
        "uptimeSeconds": round(time.monotonic() - fleet.began, 1),
        "settings": fleet.digest,
        "mistake": "; ".join([*([fleet.mistake] if fleet.mistake else []), *fleet.watch.refusals.values()]) or None,
        "waiting": fleet.waiting(),
        "notListening": fleet.listeners.unbound,
        "yielding": fleet.listeners.yielding,
        # The daemon's callers need no token of their own: each host's forwarder gives them its daemon's.
        "lendsToken": fleet.daemon_token.release is not None and fleet.daemon_token.problem is None,
        "tokenProblem": fleet.daemon_token.problem,
        "eventsProblem": fleet.events.problem,
        "tailnetProblem": fleet.tailnet_problem,
        "daemon": fleet.daemon,
        "absence": fleet.absence.report(),
        "results": fleet.results.report(),
        "activity": fleet.activity.report(),
        "claims": fleet.claims.report(),
        "leader": fleet.pending.leader_address(),
        "drained": fleet.drain.is_on(),
        "connections": {
            name: {"open": len(connections.accepted), "evicted": connections.evicted, "refused": connections.refused}
            for name, connections in (("inbound", fleet.inbound), ("outbound", fleet.outbound))
        },
        **relay_summary(fleet),
        "identity": fleet.trust.report(),
        "refused": {fault: count for fault, (count, _) in fleet.door.refused.items()},
        "watched": {
            name: {
                "active": peer.choice.active.key if peer.choice.active else None,
                "up": [path.key for path in peer.choice.paths if path.up is True],
                "down": {path.key: path.reason for path in peer.choice.paths if path.up is False},
                "daemon": peer.daemon,
                **({"folder": peer.folder} if peer.folder else {}),
                **(peer.standby.told() if peer.standby else {}),
            }
            for name, peer in sorted(watched.items())
        },
        "filesByTunnel": tunnelled_sources(fleet.settings, fleet.peers),
        "cutOff": sorted(name for name, peer in fleet.peers.items() if not peer.choice.reachable()),
    }
