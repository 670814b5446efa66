"""Runs the firewall with the nft in the folder that NFT names, in a new network namespace."""

import ctypes
import os
import shutil
import signal
import subprocess
import time
import unittest
from pathlib import Path

from private import ROOT

from agent.firewall import firewall_rules
from agent.paths import LOG_DIR

NFT = os.environ["NFT"] + "/nft"
CLONE_NEWNET = 0x40000000
SPEC = {
    "ipv4": ["100.64.0.0/10", "192.0.2.7/32"],
    "ipv6": ["2001:db8::/32"],
    "interfaces": ["lo", "tailscale0"],
    "ports": [8770, 8779],
    "reserved": [{"port": 9090, "ipv4": ["192.0.2.8/32"], "ipv6": []}],
}
LOG = Path(LOG_DIR, "firewall.log")


def nft(command):
    return subprocess.run([NFT, command], capture_output=True, text=True).stdout


class Watcher(unittest.TestCase):
    def setUp(self):
        self.assertEqual(ctypes.CDLL(None).unshare(CLONE_NEWNET), 0)
        self.addCleanup(shutil.rmtree, ROOT)
        os.makedirs(firewall_rules.FOLDER)
        os.makedirs(LOG_DIR)

    def wait_for(self, condition):
        end = time.monotonic() + 60
        while not condition():
            self.assertLess(time.monotonic(), end, nft("list ruleset"))
            time.sleep(0.2)

    def check_restoring(self, before_monitor):
        folder = Path(firewall_rules.FOLDER)
        wrapper = f'[ "$1" != monitor ] || {{ : > "$0.monitors"; {before_monitor}; }}'
        scripts = firewall_rules.scripts("nft", SPEC)
        scripts["nft"] = (f'#!/bin/sh\n{wrapper}\nexec "{NFT}" "$@"\n', "0755")
        for name, (text, mode) in scripts.items():
            (folder / name).write_text(text.replace("\nPATH=", f"\nPATH={folder}:"))
            (folder / name).chmod(int(mode, 8))
        watch = subprocess.Popen(folder / "watch", start_new_session=True)
        self.addCleanup(watch.wait)
        self.addCleanup(os.killpg, watch.pid, signal.SIGKILL)
        self.wait_for((folder / "nft.monitors").exists)
        rules = nft("list ruleset")
        self.assertIn("tcp dport { 8770, 8779 } jump ports", rules)
        older = "flush ruleset; add table inet ringrift_p2p"
        for change in (older, "flush ruleset", older):
            subprocess.run([NFT, change], check=True)
            self.wait_for(lambda: nft("list ruleset") == rules)

    def test_restores_the_rules_from_the_events_of_the_monitor(self):
        self.check_restoring("true")
        self.assertFalse(LOG.exists())

    def test_polls_if_the_monitor_fails_and_logs_why(self):
        self.check_restoring("echo No buffer space >&2; exit 3")
        self.assertRegex(LOG.read_text(), "^nft monitor ended with code 3.*No buffer space\n$")


if __name__ == "__main__":
    unittest.main()
