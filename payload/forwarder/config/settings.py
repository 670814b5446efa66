"""What the forwarder is told, in three kinds of file: its own settings, the fleet's nodes, and secrets."""
import json, stat, os
from forwarder.config import values
from forwarder.routing.tailnet_devices import by_name, place
from urllib.parse import urlsplit
from forwarder.config.identity_settings import Listing, by_fingerprint, read_identity, read_listing, read_serial
from forwarder.config.values import NAME, WORD, Mistake
from forwarder.leader.fence import terms_in
from forwarder.leader.leader_record import assignment_in
from forwarder.relay.brokers import KINDS as BROKERS

KINDS = ("tailscale", "cloudflare", "direct", "relay")
LARGEST = 4 << 20
# Every address, on a machine that has any.
IPV6 = "::"
# One node's.
MOST_RELAYS = 4

NUMBERS = {
    # name: (default, least, most). Seconds, counts or milliseconds as the name says.
    "probeSeconds": (5, 0.05, 600),
    "standbySeconds": (10, 0.05, 600),
    "timeoutSeconds": (3, 0.05, 60),
    "misses": (2, 1, 100),
    "returns": (3, 1, 100),
    "settleSeconds": (60, 0, 3600),
    "answerSeconds": (300, 0.5, 3600),
    # A daemon waits ten seconds for the answer to a heartbeat.
    "holdSeconds": (9, 0, 60),
    "stallSeconds": (60, 0.5, 3600),
    "headSeconds": (10, 0.2, 120),
    "idleSeconds": (75, 0.5, 3600),
    # Without a word from a relay, or from a node that is connected to one.
    "silenceSeconds": (20, 0.2, 600),
    "inboundConnections": (768, 8, 16384),
    "outboundConnections": (768, 8, 16384),
    "requestsPerPeer": (64, 1, 4096),
}


def defaults_for(nodes: int) -> "dict[str, float]":
    """Returns the defaults of NUMBERS that grow with the fleet."""
    return {
        # Each peer keeps a connection on each path, and now and then needs a second.
        "inboundConnections": min(NUMBERS["inboundConnections"][0] + 4 * nodes, 16384),
        "outboundConnections": min(NUMBERS["outboundConnections"][0] + nodes, 16384),
        # The daemon sends its heartbeats to one peer after the other, so a round takes longer in a large fleet.
        "idleSeconds": min(max(NUMBERS["idleSeconds"][0], nodes / 2), 300),
    }


class Way:
    """One path to one node. `relay` is the name of the one over which it leads; each relay is a path of its own."""

    __slots__ = ("kind", "host", "port", "tls", "socks", "relay", "shown", "tailscaled")

    def __init__(self, kind, host, port, tls, socks, relay=None, tailscaled=None):
        self.kind, self.host, self.port, self.tls, self.socks, self.relay = kind, host, port, tls, socks, relay
        self.tailscaled = tailscaled
        self.shown = "over " + relay if relay else "https://" + host if tls else "%s:%d" % (host, port)

    def same(self, other):
        return all(getattr(self, name) == getattr(other, name) for name in self.__slots__)


class Node:
    """`device` is its name and tag in the tailnet; None where it is only known by address."""

    __slots__ = ("name", "number", "loopback", "port", "watched", "ways", "device", "relays", "listing", "keeps_order")

    def __init__(self, name, number, port, watched, ways, device=None, relays=(), listing=Listing(), keeps_order=False):
        self.name, self.number, self.port, self.watched, self.ways = name, number, port, watched, ways
        self.device, self.relays, self.listing = device, relays, listing
        # The inventory states the order of its paths, so files follow it too.
        self.keeps_order = keeps_order
        self.loopback = loopback(number)


class Settings:
    """Everything of one moment; never changed, only replaced."""


def loopback(number):
    return "127.%d.%d.%d" % (64 + (number >> 16), (number >> 8) & 255, number & 255)


def read(path):
    """@raises Mistake, or OSError where it is not there"""
    with open(path, "rb") as stream:
        data = stream.read(LARGEST + 1)
    if len(data) > LARGEST:
        raise Mistake("%s is larger than %d bytes" % (path, LARGEST))
    return data


def parse(own, fleet, devices=()):
    """Both files' bytes as settings. @param devices of the tailnet, as tailscaled knows them @raises Mistake"""
    own, fleet = _json(own, "the settings"), _json(fleet, "the fleet's nodes")
    result = Settings()
    result.node = values.name(own.get("node"), "node")
    result.daemon_port = values.port(own.get("daemonPort", 8770), "daemonPort")
    result.inbound_hosts = [values.address(own["inboundHost"], "inboundHost")] if "inboundHost" in own else ["0.0.0.0", IPV6]
    result.inbound_port = values.port(own.get("inboundPort"), "inboundPort")
    result.admin_port = values.port(own.get("adminPort"), "adminPort")
    result.tailnet = values.choice(own.get("tailnet", "none"), ("none", "tun", "userspace"), "tailnet")
    result.socks = values.host_port(own.get("socks", "127.0.0.1:1055"), "socks")
    result.tailscaled = values.path(own["tailscaled"], "tailscaled") if own.get("tailscaled") else None
    result.identity = read_identity(own.get("identity"))
    result.access_file = values.path(own["accessFile"], "accessFile") if own.get("accessFile") else None
    result.brokers_file = values.path(own["brokersFile"], "brokersFile") if own.get("brokersFile") else None
    result.ca_file = values.path(own["caFile"], "caFile") if own.get("caFile") else None
    result.entry_port = values.port(own.get("entryPort", 8770), "entryPort")
    result.serves_entry = values.flag(own.get("servesEntry", False), "servesEntry")
    result.tracks_jobs = values.flag(own.get("tracksJobs", False), "tracksJobs")
    result.release_file = values.path(own["releaseFile"], "releaseFile") if own.get("releaseFile") else None
    result.token_prefix = values.path(own["tokenPrefix"], "tokenPrefix") if own.get("tokenPrefix") else None
    nodes = fleet.get("nodes")
    grown = defaults_for(len(nodes) if isinstance(nodes, dict) else 0)
    for name, (default, least, most) in NUMBERS.items():
        setattr(result, name, values.number(own.get(name, grown.get(name, default)), least, most, name))
    known = {"node", "daemonPort", "inboundHost", "inboundPort", "adminPort", "tailnet", "socks", "identity"}
    known |= {"accessFile", "caFile", "entryPort", "servesEntry", "version", "releaseFile", "tokenPrefix", "tailscaled", "brokersFile", "tracksJobs"} | set(NUMBERS)
    for key in own:
        if key not in known:
            raise Mistake("the settings: %s is not known" % key)
    methods = _methods(fleet.get("methods", list(KINDS)), "methods")
    result.keeps_order = values.flag(fleet.get("keepsOrder", False), "keepsOrder")
    result.entry = None
    if fleet.get("entry"):
        result.entry = _url_way(fleet["entry"], "entry")
    result.learns = values.flag(fleet.get("learn", False), "learn")
    result.leader, result.fence = assignment_in(fleet), terms_in(fleet)
    result.serial, result.guests = read_serial(fleet), fleet.get("guests")
    if not isinstance(nodes, dict):
        raise Mistake("the fleet's nodes: `nodes` is missing")
    named = by_name(devices)
    result.nodes = {name: _node(name, body, methods, result, named) for name, body in nodes.items()}
    if result.learns and result.entry:
        for node in result.nodes.values():
            if node.watched and not node.ways:
                # A voter that this host has no way to may be who answers there.
                node.ways.append(result.entry)
    numbers = result.by_number = {}
    for node in result.nodes.values():
        other = numbers.setdefault(node.number, node)
        if other is not node:
            raise Mistake("nodes %s and %s have the same number %d" % (other.name, node.name, node.number))
    if result.node not in result.nodes:
        raise Mistake("node %s itself is not among the fleet's nodes" % result.node)
    result.number = result.nodes[result.node].number
    result.by_fingerprint = by_fingerprint(result.nodes)
    result.places = placed(result.nodes, devices)
    result.peers = {name: node for name, node in result.nodes.items() if name != result.node}
    # Who is reached over a relay is connected to it, and so is whoever wants to reach it.
    result.relays = sorted({relay for node in result.nodes.values() for relay in node.relays})
    # Relay → what kind of broker it is; the others are forwarders.
    result.brokers = _brokers(fleet.get("brokers", {}), "brokers")
    result.is_relay = result.node in result.relays and result.node not in result.brokers
    return result


def placed(nodes, devices):
    """Addresses of the nodes that are known by their device: None where tailscaled knows of none."""
    named = by_name(devices)
    return {name: place(named.get(node.device[0], ()), *node.device) for name, node in nodes.items() if node.device}


def nodes_of(data):
    """The nodes of somebody's list. @raises Mistake"""
    nodes = _json(data, "the entry's list of nodes").get("nodes")
    if not isinstance(nodes, dict) or not all(isinstance(node, dict) for node in nodes.values()):
        raise Mistake("the entry's list of nodes cannot be read")
    return nodes


def secrets(path):
    """Lines of a secret's file, the newest first. @raises Mistake, OSError"""
    info = os.stat(path)
    if stat.S_IMODE(info.st_mode) & 0o077:
        raise Mistake("%s can be read by others: mode %04o instead of 0600" % (path, stat.S_IMODE(info.st_mode)))
    keys = [line.strip() for line in read(path).splitlines() if line.strip()]
    if not keys or len(keys) > 8 or any(len(key) < 16 for key in keys):
        raise Mistake("%s holds no secret of at least 16 characters" % path)
    return keys


def access(path):
    """Header lines for the tunnels' edge, from JSON with client_id and client_secret. @raises Mistake, OSError"""
    token = _json(read(path), path)
    lines = []
    for name, key in (("Id", "client_id"), ("Secret", "client_secret")):
        value = token.get(key)
        if not isinstance(value, str) or not WORD.fullmatch(value):
            raise Mistake("%s: %s cannot be a header" % (path, key))
        lines.append(("CF-Access-Client-%s: %s" % (name, value)).encode())
    return lines


def _node(name, body, methods, own, named):
    where = "nodes.%s" % name
    if not NAME.fullmatch(name) or not isinstance(body, dict):
        raise Mistake("%s cannot be read" % where)
    number = values.number(body.get("number"), 1, (1 << 22) - 2, where + ".number", whole=True)
    port = values.port(body.get("port", 8770), where + ".port")
    inbound = values.port(body.get("inbound", own.inbound_port), where + ".inbound")
    methods = _methods(body.get("methods", methods), where + ".methods")
    device, ways, relays = None, [], ()
    if body.get("device") is not None and own.tailnet != "none" and "tailscale" in methods:
        device = values.name(body["device"], where + ".device"), values.word(body.get("deviceTag"), where + ".deviceTag")
    for kind in methods:
        address = body.get(kind)
        if kind == "tailscale" and device:
            # tailscaled follows a host that joins anew; a file may be older.
            address = place(named.get(device[0], ()), *device) or address
        if address is None:
            continue
        if kind == "relay":
            relays = _relays(address, where + ".relay")
            ways.extend(Way("relay:" + relay, relay, 80, False, None, relay) for relay in relays)
        elif kind == "cloudflare":
            ways.append(_url_way(address, "%s.%s" % (where, kind)))
        elif kind == "direct":
            ways.append(Way(kind, *values.host_port(address, "%s.%s" % (where, kind), inbound), False, None))
        elif own.tailnet != "none":
            host, at = values.host_port(address, "%s.%s" % (where, kind), inbound)
            ways.append(Way(kind, host, at, False, own.socks if own.tailnet == "userspace" else None, tailscaled=own.tailscaled))
    return Node(name, int(number), port, values.flag(body.get("watch", False), where + ".watch"), ways, device, relays, read_listing(body, where), own.keeps_order or "methods" in body)


def _json(data, what):
    try:
        value = json.loads(data.decode("utf-8"))
    except (ValueError, RecursionError) as error:
        raise Mistake("%s: %s" % (what, error))
    if not isinstance(value, dict):
        raise Mistake("%s: expected an object" % what)
    return value


def _url_way(text, where):
    parts = urlsplit(text) if isinstance(text, str) else None
    try:
        port = parts.port or 443 if parts else 0
    except ValueError:
        port = 0
    if not port or parts.scheme != "https" or not parts.hostname or parts.path.strip("/") or parts.query or parts.username:
        raise Mistake("%s: %r is not the https address of a host" % (where, text))
    return Way("cloudflare", parts.hostname, port, True, None)


def _relays(value, where):
    if not isinstance(value, list) or not value or len(value) > MOST_RELAYS:
        raise Mistake("%s: expected a list of 1 to %d relays" % (where, MOST_RELAYS))
    return tuple(dict.fromkeys(values.relay(relay, where) for relay in value))


def _brokers(value, where):
    if not isinstance(value, dict):
        raise Mistake("%s: expected the kind of each" % where)
    return {values.relay(relay, where): values.choice(kind, BROKERS, "%s.%s" % (where, relay)) for relay, kind in value.items()}


def _methods(value, where):
    if not isinstance(value, list) or not all(isinstance(word, str) for word in value):
        raise Mistake("%s: expected a list of paths" % where)
    # Others are somebody else's.
    return list(dict.fromkeys(word for word in value if word in KINDS))
