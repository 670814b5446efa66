"""The stand-in's own switches: what tests turn to get a fault or a shorter wait."""

import os
from dataclasses import dataclass

PREFIX = "RINGRIFT_STANDIN_"

# Name after the prefix -> (default, meaning). `--help` prints this table.
KNOBS: dict[str, tuple[str, str]] = {
    "START_SECONDS": ("0", "sleep this long before binding (slow start)"),
    "READY_SECONDS": ("30", "uptime at which GET port+2/ready turns from 503 to 200"),
    "STOP_SECONDS": ("40", "time between the first SIGTERM and exit 0"),
    "IGNORE_SIGTERM": ("0", "1: SIGTERM does nothing at all"),
    "HANG_AFTER_SECONDS": ("", "block the event loop for good after this uptime"),
    "CRASH_AFTER_SECONDS": ("", "die of an exception (exit 1) after this uptime"),
    "EXIT_137_AFTER_SECONDS": ("", "leave with exit code 137 after this uptime"),
    "HEALTHY": ("true", "false: /health says healthy:false, still with HTTP 200"),
    "MEMORY_GB": ("64", "installed memory that it reports"),
    "CPU_PERCENT": ("0", "load that it reports; from 30, a node without a GPU asks for no work"),
    "TRUE_QUORUM": ("0", "1: voter_quorum_ok is a true majority, not the real formula"),
    "GOSSIP": ("on", "off: send no POST /gossip (the route stays)"),
    "TAILNET_SECONDS": ("45", "age at which a LAN advertise address is replaced"),
    "REGISTRY_SECONDS": ("120", "time between two looks for nodes on the tailnet"),
    "BIND_BACKOFF_SECONDS": ("2", "first wait between the five attempts to bind"),
    "DEPLOY_SECONDS": ("300", "time between two rounds of the leader's deployer"),
    "UNIT_RESTART_SECONDS": ("120", "time between two rounds of unit restarts"),
    "CLAIM_SECONDS": ("10", "time between two requests for work, and two looks for a new export"),
    "JOBS_SECONDS": ("60", "time between two rounds in which the leader starts selfplay"),
    "CLEAN_UP_SECONDS": ("60", "time between two clean-ups of a full disk"),
    "KILL_SECONDS": ("60", "time between two searches for processes to kill by name"),
    "KILL_AGE_SECONDS": ("900", "age from which such a process is killed"),
    "GAME_SECONDS": ("0", "how long a game takes"),
    "TRAINING_SECONDS": ("", "how long training takes; without nvidia-smi, on a simulated GPU"),
    "JOB_WAIT_SECONDS": ("300", "a claimed job that takes longer goes on, and is never reported"),
    "FAIL_JOBS": ("", "comma list of the types of job that fail on this node"),
    "JOBS_IMPORT": ("", "comma list of the modules that selfplay and training import"),
    "LOOP_SECONDS": ("30", "time between two rounds of master_loop.py"),
    "LOOP_PORTS": ("8766,8771,8790", "the data server's port or none, and the loop's own"),
    "LOOP_TARGET_NODE": ("", "the node for which the leading daemon queues training"),
    "PLAY_OWN_MODEL": ("0", "1: a worker evaluates a file of its own, not the leader's"),
    "PROVIDER_URL": ("", "a mock of the providers on loopback; without it nothing is rented"),
    "RENT_SECONDS": ("300", "time between two attempts to rent"),
    "MANIFEST_SECONDS": ("30", "how long the answer of /data_manifest is cached"),
    "ASSUME_INSTALLED": ("", "comma list: behave as if pysyncobj or paramiko were installed"),
    "RAFT_SECONDS": ("3", "time in which a Raft group of one elects its member"),
    "RELAY_TTL_SECONDS": ("1800", "how long a relay command waits for its node"),
    "WATCHDOG_GRACE_SECONDS": ("300", "uptime before the internal watchdog looks"),
    "WATCHDOG_INTERVAL_SECONDS": ("30", "time between its probes; five misses: exit 1"),
    "WATCHDOG_TIMEOUT_SECONDS": ("20", "time that one of its probes may take"),
    "ETC": ("/etc", "folder read instead of /etc for the node id"),
}


def text(name: str) -> str:
    """Returns the knob's value; an unset or empty variable means the default."""
    default, _ = KNOBS[name]
    return os.environ.get(PREFIX + name) or default


def seconds(name: str) -> float:
    """Returns a knob as seconds. Raises ValueError when it is not a number."""
    return float(text(name))


def optional_seconds(name: str) -> float | None:
    """Returns a knob as seconds, or None when it is not set."""
    value = text(name)
    return float(value) if value else None


def is_on(name: str) -> bool:
    """Returns whether a knob is switched on (1, true, yes, on)."""
    return text(name).lower() in ("1", "true", "yes", "on")


def help_table() -> str:
    """Returns the knobs as lines for `--help`."""
    lines = [
        f"  {PREFIX}{name} (default {default or 'off'}): {meaning}"
        for name, (default, meaning) in KNOBS.items()
    ]
    return "\n".join(["stand-in knobs (environment):", *lines])


@dataclass(frozen=True)
class TimedFault:
    """A fault that strikes once, at a given uptime in seconds."""

    name: str
    after: float


def timed_faults() -> list[TimedFault]:
    """Returns the timed faults that are asked for, in no particular order."""
    names = ("HANG_AFTER_SECONDS", "CRASH_AFTER_SECONDS", "EXIT_137_AFTER_SECONDS")
    wanted = ((name, optional_seconds(name)) for name in names)
    return [TimedFault(name, after) for name, after in wanted if after is not None]
