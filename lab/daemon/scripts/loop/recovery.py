"""The loop judges the daemon, kills it by name, and starts one without any of its settings."""

from __future__ import annotations

import logging
import os
import subprocess
import sys
import time
from contextlib import suppress

import psutil

from scripts.loop.own_node import OwnNode
from scripts.p2p import environment
from scripts.p2p.orphans import within_reach
from scripts.p2p.settings import AI_SERVICE

LOG = logging.getLogger("loop")
DAEMON = AI_SERVICE / "scripts" / "p2p_orchestrator.py"
MIN_PEERS = 3
ISOLATED_CHECKS = 3
# Behind NAT, RINGRIFT_P2P_MAX_FAILURES does not count.
FAILURES_BEHIND_NAT = 2
PAUSE_SECONDS = 2
LONGEST_SLEEP = 1 << 30


def replace_daemon() -> None:
    """Ends every process with the daemon's name in its command."""
    LOG.warning("replacing the daemon")
    for process in psutil.process_iter():
        with suppress(psutil.Error):
            if DAEMON.name in " ".join(process.cmdline()) and within_reach(process):
                process.terminate()
    time.sleep(PAUSE_SECONDS)
    quiet = subprocess.DEVNULL
    subprocess.Popen([sys.executable, DAEMON], stdout=quiet, stderr=quiet, start_new_session=True)


def watch_daemon(node: OwnNode) -> None:
    """Replaces a daemon that has too few peers, or sees under half of the hosts."""
    limit = environment.number("RINGRIFT_P2P_MAX_FAILURES", 3)
    if node.hosts.is_relayed(node.node_id):
        limit = FAILURES_BEHIND_NAT
    checks_isolation = (os.environ.get("RINGRIFT_P2P_ISOLATION_ENABLED") or "1") == "1"
    failures = isolated = 0
    while True:
        time.sleep(min(environment.number("RINGRIFT_P2P_RECOVERY_INTERVAL", 60), LONGEST_SLEEP))
        peers = (node.ask("/status", address="127.0.0.1") or {}).get("alive_peers", 0)
        is_isolated = checks_isolation and 2 * peers < len(node.hosts.hosts) - 1
        failures = failures + 1 if peers < MIN_PEERS else 0
        isolated = isolated + 1 if is_isolated else 0
        if failures:
            LOG.warning("the daemon has %d peers: failed check %d", peers, failures)
        if failures >= limit or isolated >= ISOLATED_CHECKS:
            replace_daemon()
            failures = isolated = 0
