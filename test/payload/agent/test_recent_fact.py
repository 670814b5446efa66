"""A run asks systemd again about the daemon only when the process that it has named is gone."""

import subprocess
import unittest
from unittest import mock

import private  # noqa: F401

from agent.services import service_systemd, services


class RecentFact(unittest.TestCase):
    def test_asks_again_once_the_process_has_ended(self):
        daemon = subprocess.Popen(["sleep", "60"])
        self.addCleanup(daemon.wait)
        self.addCleanup(daemon.kill)
        shown = dict.fromkeys(service_systemd.SHOW.split(","), "")
        shown.update(LoadState="loaded", ActiveState="active", NRestarts="0")
        running = dict(shown, MainPID=str(daemon.pid))
        failed = dict(shown, ActiveState="failed", MainPID="0")
        service = service_systemd.Systemd("one")
        with mock.patch.object(service, "show", side_effect=[running, failed, failed]) as show:
            self.assertEqual([services.recent_fact(service)["pid"] for _ in "ab"], [daemon.pid] * 2)
            self.assertEqual(show.call_count, 1)
            daemon.kill()
            daemon.wait()
            self.assertEqual([services.recent_fact(service)["state"] for _ in "ab"], ["failed"] * 2)
            self.assertEqual(show.call_count, 3)
