"""Only a daemon with the coordinator flag may find its own name in `preferred_leader`."""

from __future__ import annotations

import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from private import ROOT

# isort: split
from agent.paths import BASE
from agent.release import launcher, preferred_leader

FOLLOWER = {"RINGRIFT_IS_COORDINATOR": "false", "P2P_FLEET_LEADER": "hub-1"}
LEADER = {"RINGRIFT_IS_COORDINATOR": "true", "P2P_FLEET_LEADER": "hub-2"}
SPARED = {"RINGRIFT_IS_COORDINATOR": "false"}
NAMING_IT = (
    "preferred_leader: hub-2\nhosts: {}\n",
    'hosts: {}\r\npreferred_leader: "hub-2" # since May\r\n',
    "preferred_leader: &leader\n  'hub-2'",
    '{"preferred_leader":"hub-2","hosts":{}}',
)


class Start(unittest.TestCase):
    def setUp(self) -> None:
        self.top = Path(tempfile.mkdtemp(dir=ROOT))
        self.inventory = self.top / "config/distributed_hosts.yaml"
        self.inventory.parent.mkdir()
        (self.top / "run").write_text(launcher.TEXT)

    def read_by_daemon(self, role: dict[str, str], text: str | None = None) -> str:
        """Starts hub-2 as its supervisor does after a crash, a reboot or a rollback."""
        if text is not None:
            self.inventory.write_bytes(text.encode())
        launch = {
            "argv": ["/bin/cat", str(self.inventory)],
            "workingDirectory": str(self.top),
            "environment": {"RINGRIFT_NODE_ID": "hub-2", **role},
        }
        (self.top / "release.json").write_text(json.dumps({"launch": launch}))
        return subprocess.check_output([sys.executable, "-IB", self.top / "run"]).decode()

    def test_a_successor_leads_only_with_the_release_that_has_the_flag(self) -> None:
        for text in NAMING_IT:
            self.assertNotIn("preferred_leader", self.read_by_daemon(FOLLOWER, text))
            self.assertNotIn("preferred_leader", self.read_by_daemon(FOLLOWER))
            self.assertEqual(self.read_by_daemon(LEADER), text)

    def test_so_does_one_whose_release_names_no_leader(self) -> None:
        transfers = Path(BASE, "paths/transfers.json")
        transfers.parent.mkdir(parents=True, exist_ok=True)
        transfers.touch()
        self.addCleanup(transfers.unlink)
        self.assertNotIn("preferred_leader", self.read_by_daemon(SPARED, NAMING_IT[0]))

    def test_an_inventory_that_the_stack_does_not_manage_stays(self) -> None:
        self.assertEqual(self.read_by_daemon(SPARED, NAMING_IT[0]), NAMING_IT[0])

    def test_the_name_of_another_leader_stays(self) -> None:
        for name in ("hub-1", "hub-20", "hub-2.b", "hub-2-b"):
            text = f"preferred_leader: {name}\n"
            for role in (FOLLOWER, LEADER):
                self.assertEqual(self.read_by_daemon(role, text), text)

    def test_an_unusable_file_stops_only_a_daemon_that_would_be_a_second_leader(self) -> None:
        def align(role: dict[str, str], text: str, refused_mode: str) -> None:
            def refusing(path: str, mode: str, buffering: int = -1) -> object:
                if mode == refused_mode:
                    raise PermissionError(13, "Permission denied", path)
                return open(path, mode, buffering)

            self.inventory.write_text(text)
            environment = {"RINGRIFT_NODE_ID": "hub-2", **role}
            with mock.patch.object(preferred_leader, "open", refusing, create=True):
                preferred_leader.align_preferred_leader(str(self.inventory), environment, "")

        align(FOLLOWER, NAMING_IT[0], "rb")
        align(FOLLOWER, "preferred_leader: hub-1", "r+b")
        align(LEADER, "postponed_leader: hub-2", "r+b")
        with self.assertRaisesRegex(SystemExit, "second leader.*Permission denied"):
            align(FOLLOWER, NAMING_IT[0], "r+b")
