"""The real daemon and loop fork all the time, and a fork may end while a probe looks at it."""

import subprocess
import sys
import unittest
from unittest import mock

import private

# isort: split
from agent.machine import inspection
from agent.takeover import old_loops, old_processes


@unittest.skipUnless(sys.platform == "linux", "needs Linux")
class EndedForks(unittest.TestCase):
    def list_two(self, script):
        """Lists a living and an ended process as running the script, and returns the first."""
        living, ended = (
            subprocess.Popen(["sleep", time], cwd=private.ROOT) for time in ("60", "0")
        )
        ended.wait()
        self.addCleanup(living.wait)
        self.addCleanup(living.kill)
        listed = [(one.pid, ["python3", script]) for one in (living, ended)]
        patch = mock.patch.object(inspection, "processes", lambda: iter(listed))
        patch.start()
        self.addCleanup(patch.stop)
        return str(living.pid)

    def test_are_no_loop_of_the_team(self):
        living = self.list_two("scripts/master_loop.py")
        self.assertEqual([one["id"] for one in old_loops.running()], [living])

    def test_are_no_old_daemon(self):
        living = self.list_two("scripts/p2p_orchestrator.py")
        self.assertEqual([one["id"] for one in old_processes.find(set())], [living])
