"""Reads hosts as JSON (daemonCases.ts), and prints the exporter's samples for each."""

import json
import os
import sys
from unittest import mock

sys.dont_write_bytecode = True
PAYLOAD = os.path.join(os.path.dirname(os.path.abspath(__file__)), *[".."] * 3, "payload")
sys.path.insert(0, PAYLOAD)

from exporter import daemon_watch


def samples_of(facts, now):
    service = mock.Mock()
    service.fact.return_value = facts["service"]
    service.last_exit.return_value = (facts["lastError"] or "", None)
    service.starts.return_value = []
    launch = {"argv": ["--node-id", facts["node"]]}
    release = {"manager": "systemd", "startScript": None, "launch": launch}
    refused = {"status": 0, "nodeId": None, "error": "[Errno 111] Connection refused"}
    foreign = [one["pid"] for one in facts["port"] if not one["ours"]]
    replaced = [
        (daemon_watch, "release", release),
        (daemon_watch.services, "of", service),
        (daemon_watch.health, "health_fact", facts["health"] or refused),
        (daemon_watch.health, "foreign_holders", foreign),
        (daemon_watch.ports, "listeners", []),
        (daemon_watch.ports, "name_of", "old.service"),
        (daemon_watch.time, "time", now),
    ]
    for module, name, value in replaced:
        mock.patch.object(module, name, return_value=value).start()
    try:
        return daemon_watch.DaemonWatch().look()
    finally:
        mock.patch.stopall()


if __name__ == "__main__":
    request = json.load(sys.stdin)
    json.dump([samples_of(facts, request["now"]) for facts in request["hosts"]], sys.stdout)
