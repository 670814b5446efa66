"""Nodes that joined the mesh by themselves and are not in the inventory."""
import json
from agent.journal import Failed
from agent.paths import BASE
from agent.system import files
from agent.tailnet import tailnet


# The daemon calls a peer alive for minutes after its last heartbeat. One that has missed three has left.
SILENT_SECONDS = 45


def is_heard(peer: dict) -> bool:
    age = peer.get("seconds_since_heartbeat")
    return not isinstance(age, (int, float)) or age <= SILENT_SECONDS


def find(alive, peers: "dict | None" = None):
    """[{name, address}] of such nodes that the daemon hears, with the address of the tailnet device of that name, if any."""
    try:
        listed = json.loads(files.text_of(BASE + "/paths/nodes.json"))["nodes"]
    except (OSError, ValueError, KeyError, TypeError):
        # Without path forwarders, no node can join by itself.
        return []
    names = [name for name in alive if name not in listed and is_heard((peers or {}).get(name, {}))]
    return [{"name": name, "address": at} for name, at in zip(names, addresses(names))]


def addresses(names):
    try:
        peers = (tailnet.ask("status", "--json").get("Peer") or {}).values() if names else []
    except (Failed, ValueError):
        peers = []
    known = {str(peer.get("HostName")).lower(): (peer.get("TailscaleIPs") or [None])[0] for peer in peers}
    return [known.get(name.lower()) for name in names]
