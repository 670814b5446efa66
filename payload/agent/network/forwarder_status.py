"""The path forwarder's report about its paths; None where the host has no forwarder."""
import json, os
from agent.network import http_get
from agent.paths import BASE
from agent.system import files

FOLDER = BASE + "/paths"
# Problems that do not stop the forwarder, but that people should know about.
TROUBLES = (("tailnetProblem", "tailscaled does not say where nodes are"), ("tokenProblem", "the cluster token is not added to requests"), ("eventsProblem", "events cannot be written"))


def is_installed() -> bool:
    return os.path.exists(FOLDER + "/forwarder.py")


def summary() -> dict:
    """Returns the forwarder's whole report, or nothing if it does not answer."""
    for port in admin_ports():
        try:
            return dict(_ask(port))
        except (OSError, ValueError, TypeError):
            continue
    return {}


def fact():
    if not is_installed():
        return None
    why = "no settings that can be read"
    for port in admin_ports():
        try:
            told = _ask(port)
            watched = {name: {"active": peer["active"], "up": peer["up"], "down": peer["down"], "daemon": peer["daemon"]} for name, peer in told["watched"].items()}
            for name, peer in told["watched"].items():
                watched[name].update({key: peer[key] for key in ("folder", "standby") if key in peer})
            closed = sorted("%s: %s" % item for item in told["notListening"].items())
            waiting = list(told["waiting"]) + closed[:8] + ["%d more addresses" % (len(closed) - 8)] * (len(closed) > 8)
            troubles = [("%s: %s" % (what, told[key]))[:300] for key, what in TROUBLES if told.get(key)]
            return {
                "watched": watched, "cutOff": told["cutOff"], "waiting": waiting, "mistake": told["mistake"], "troubles": troubles,
                "error": None, "lendsToken": told.get("lendsToken") is True, "relays": told.get("relays") or {},
                **({"results": told["results"]} if (told.get("results") or {}).get("newest") else {}),
                **{key: told[key] for key in ("absence", "activity", "filesByTunnel") if told.get(key)},
                **_identity(told.get("identity")),
            }
        except (OSError, ValueError, KeyError, TypeError, AttributeError) as error:
            why = "%s: %s" % (type(error).__name__, error)
    return {"watched": {}, "cutOff": [], "waiting": [], "mistake": None, "troubles": [], "error": why, "lendsToken": False}


def _identity(told: object) -> dict:
    """The fact `identity`, with the most frequent refusals; empty for a forwarder of an earlier release without a certificate."""
    if not isinstance(told, dict) or told.get("mode") in (None, "off"):
        return {}
    refusals = sorted(told.get("refusals") or [], key=lambda refusal: -refusal["count"])
    return {"identity": dict(told, refusals=refusals[:16])}


def admin_ports():
    """Addresses where the forwarder may serve its status: if it refused its newest settings, it runs with earlier ones."""
    found = []
    for name in ("settings.json", "state/last-own.json"):
        try:
            port = int(json.loads(files.text_of("%s/%s" % (FOLDER, name)))["adminPort"])
        except (OSError, ValueError, KeyError, TypeError, RecursionError):
            continue
        if 0 < port < 65536 and port not in found:
            found.append(port)
    return found


def _ask(port):
    return json.loads(http_get.get("127.0.0.1", port, "/summary", 3)[1].decode("utf-8", "replace"))
