"""tailscaled's status on this host, for probes, and the logout when the host leaves."""
import json, os, time
from agent import state
from agent.journal import Failed
from agent.machine import machine, volume
from agent.paths import BASE, TAILNET_VOLUME
from agent.services import support
from agent.system import files
from agent.system.packages import which
from agent.system.shell import last_words, run

# tailscaled's default socket, so that people can use `tailscale status`, and a tailscaled of the system is found.
SOCKET = "/run/tailscale/tailscaled.sock"
OURS = BASE + "/bin/tailscaled"
# The pauses before further attempts to log out, in seconds. A busy tailscaled may lose its connection to the control server.
LOGOUT_PAUSES = (2, 5)


def cli():
    ours = BASE + "/bin/tailscale"
    return ours if os.path.exists(ours) else which("tailscale")


def ask(*words):
    """JSON output of the client; raises Failed with its error message."""
    code, output = run([cli() or "tailscale", "--socket=" + SOCKET] + list(words), timeout=10, quiet=True)
    begin, end = output.find("{"), output.rfind("}")
    if code or begin < 0:
        raise Failed(last_words(output) or "exit %d" % code)
    return json.loads(output[begin:end + 1])


def folder(node):
    """Where a container's tailscaled keeps its identity on the volume. The first version only used the top folder."""
    mine = volume.below(TAILNET_VOLUME, node)
    is_first = os.path.isdir(TAILNET_VOLUME + "/tailscale") and volume.owner(TAILNET_VOLUME) in ("", node)
    return TAILNET_VOLUME if is_first and not os.path.isdir(mine + "/tailscale") else mine


def whose(node):
    """Why our tailscaled uses another machine's device; None where the device belongs to this node."""
    if not os.path.exists(OURS):
        return None
    if machine.is_copy(node):
        return "its identity is that of the machine whose disk was copied"
    used = "--statedir=%s/tailscale" % TAILNET_VOLUME
    if node and folder(node) != TAILNET_VOLUME and used in (support.load("tailscaled") or {}).get("argv", []):
        return "its identity is that of %s, which has the same volume" % (volume.owner(TAILNET_VOLUME) or "another node")
    return None


def fact(node=""):
    """None where there is no tailscale."""
    memory = {} if machine.is_copy(node) else state.load()["tailnet"]
    if not cli():
        return None
    told = {
        "ours": os.path.exists(OURS), "joined": bool(memory), "loggedIn": bool(memory.get("login")), "backend": None, "version": None, "nodeId": memory.get("nodeId"),
        "name": None, "hostname": None, "addresses": [], "tags": [], "keyExpiry": None, "tun": None, "online": None,
        "loginServer": None, "acceptDns": None, "health": [], "error": None,
    }
    # Every version of our start script links the client to its download in p2p-start or .p2p-start.
    told.update(fromStartScript="p2p-start/" in os.path.realpath(cli()))
    try:
        status = ask("status", "--json", "--peers=false")
        own = status.get("Self") or {}
        told.update(backend=status.get("BackendState"), version=(status.get("Version") or "").split("-")[0], tun=status.get("TUN"))
        told.update(health=[str(line) for line in status.get("Health") or []][:8])
        prefs = ask("debug", "prefs")
        told.update(loginServer=prefs.get("ControlURL"), acceptDns=prefs.get("CorpDNS"), runsSsh=bool(prefs.get("RunSSH")))
        told.update(hadLogin=bool((prefs.get("Config") or {}).get("NodeID")))
        if told["backend"] in ("Running", "Starting", "Stopped"):
            told.update(
                nodeId=own.get("ID") or told["nodeId"], name=(own.get("DNSName") or "").rstrip(".") or None, hostname=prefs.get("Hostname") or own.get("HostName"),
                addresses=status.get("TailscaleIPs") or [], tags=sorted(own.get("Tags") or []), keyExpiry=own.get("KeyExpiry"), online=own.get("Online"),
            )
    except (Failed, ValueError) as error:
        told["error"] = str(error)[:500]
    another = whose(node)
    if another:
        # Reported as logged out: the device belongs to another machine, so it must not be changed from here.
        told.update(joined=False, loggedIn=False, backend="NeedsLogin", nodeId=None, error=another)
    return told


def leave(for_good=False, node=""):
    """Logs out a device that we joined; with a tailscaled of the system only when the host leaves for good."""
    memory = state.load()["tailnet"]
    if not memory or whose(node):
        return None
    found = fact()
    if not found or found["backend"] in ("NeedsLogin", "NoState"):
        return None
    if not found["ours"] and not (for_good and memory.get("login")):
        return None
    if found["backend"] is None:
        # The controller deletes the device anyway.
        return "joined", "its tailscaled does not answer; not logged out"
    for pause in (0,) + LOGOUT_PAUSES:
        time.sleep(pause)
        code, output = run([cli(), "--socket=" + SOCKET, "logout"], timeout=40)
        if not code:
            return "joined as %s" % (found["name"] or found["nodeId"]), "logged out"
    raise Failed("tailscale logout: %s" % last_words(output))


def forget(node=""):
    """After the logout, on a host that stays without a tailnet: removes tailscaled's identity and our records of it."""
    if not state.load()["tailnet"] or not os.path.exists(OURS):
        return None
    clean(node)
    files.remove_tree(BASE + "/tailscale")
    state.update(tailnet={})
    return "joined", "forgotten"


def clean(node=""):
    """Cleans up the network after a killed tailscaled, and removes its state outside our directory."""
    if os.path.exists(OURS):
        run([OURS, "--cleanup", "--socket=" + SOCKET], timeout=20)
    return volume.remove(TAILNET_VOLUME, node, ["tailscale"])


def begin_anew(node):
    """On a copied disk: deletes the copied identity without a logout, which would log out the original machine."""
    support.remove("tailscaled")
    clean(node)
    files.remove_tree(BASE + "/tailscale")
    state.update(tailnet={}, machine=machine.ids())
    return "that of another machine", "its own"
