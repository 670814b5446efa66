"""The wait for a daemon's start, on a port that a forwarder has at another address."""

import os
import threading
import unittest
from unittest import mock

import private  # noqa: F401

# isort: split
from agent.daemon import health

FORWARDER = 2**22 + 1


class Start(unittest.TestCase):
    def test_asks_the_manager_only_before_and_after_the_daemon_listens(self):
        port, daemons = 8770, []
        listeners = [("127.64.0.1", port, "1")]
        service = mock.Mock(owns=lambda pid: pid == os.getpid(), starts=list)
        service.fact.return_value = {"state": "running", "pid": os.getpid()}
        answer = {"error": None, "nodeId": "n1"}

        def listen():
            daemons.append(os.getpid())
            listeners.append(("127.0.0.1", port, "2"))

        for owner, name, stand_in in [
            (health.ports, "listeners", lambda: list(listeners)),
            (health.ports, "holders", lambda _: [FORWARDER, *daemons]),
            (health.inspection, "is_support_process", lambda pid: pid == FORWARDER),
            (health.inspection, "stat_of", lambda _: ("S", 0)),
            (health, "health_fact", lambda *_: answer),
            (health, "status_fact", lambda *_: answer),
        ]:
            patch = mock.patch.object(owner, name, stand_in)
            patch.start()
            self.addCleanup(patch.stop)
        threading.Timer(1.2, listen).start()
        health.wait(service, "n1", "127.0.0.1", port, 60)
        self.assertEqual(service.fact.call_count, 2)
