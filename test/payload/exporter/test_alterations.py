"""Drift as the exporter sees it: real files in a folder, and what a run has recorded about them."""
import os
import sys
import tempfile
import unittest
from unittest import mock

sys.dont_write_bytecode = True
PAYLOAD = os.path.abspath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "payload"))
sys.path.insert(0, PAYLOAD)

from agent.system import files
from exporter import alterations

RELEASE = {"current": "r1", "altered": [], "text": None}
SERVICE = {"alterations": [], "stale": False}


class Manager:
    def __init__(self, path, **fact):
        self.path, self.told = path, dict(SERVICE, **fact) if fact != {"unknown": True} else None

    def fact(self):
        return self.told

    def text(self):
        with open(self.path) as stream:
            return stream.read()


class Alterations(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        self.memory = {"secrets": {}, "placed": {}}
        self.replace(alterations.state, "load", lambda: self.memory)
        self.replace(alterations.release, "fact", lambda: RELEASE)
        self.replace(alterations.release, "load", lambda digest: {"files": []})
        self.replace(alterations.support, "known", lambda: [])
        self.replace(alterations.tools, "facts", lambda: {"prometheus": {"intact": True}})
        self.replace(alterations.firewall, "facts", lambda *wanted: {"able": True, "state": "intact"})

    def replace(self, module, name, value):
        patch = mock.patch.object(module, name, value)
        patch.start()
        self.addCleanup(patch.stop)

    def write(self, name, text):
        path = os.path.join(self.folder, name)
        with open(path, "w") as stream:
            stream.write(text)
        return path

    def changed(self, service=None):
        daemon = mock.Mock()
        daemon.running.service = mock.Mock(fact=lambda: service, path=None)
        samples = {name: (labels, value) for name, labels, value in alterations.DriftWatch(daemon).look()}
        (labels, value), (_, count) = samples["p2p_drift_info"], samples["p2p_drift"]
        self.assertEqual(value, 1 if count else None)
        return count, labels["what"]

    def test_include_an_edit_of_the_unit_in_the_next_round(self):
        self.replace(alterations.release, "current", lambda: "digest")
        self.replace(alterations.release, "load", lambda digest: {"files": [], "service": "Restart=always"})
        daemon = mock.Mock()
        daemon.running.service = Manager(self.write("unit", "Restart=always"))
        watch, counts = alterations.DriftWatch(daemon), []
        for text in ("Restart=always", "Restart=no", "Restart=always"):
            self.write("unit", text)
            counts.append(watch.look()[0][2])
        self.assertEqual(counts, [0, 1, 0])

    def test_are_searched_again_soon_while_they_are_new(self):
        watch, times = alterations.DriftWatch(mock.Mock(running=None)), []
        self.replace(alterations, "search", lambda service: times.append(now) or ["firewall rules"] * (now < 100))
        self.replace(alterations.time, "monotonic", lambda: now)
        for now in range(1000):
            watch.look()
        self.assertEqual(times, [0, 15, 45, 105, 705])

    def test_are_empty_when_nothing_has_changed(self):
        path = self.write("nodes.json", "[]")
        self.memory["placed"][path] = files.sha(b"[]")
        self.assertEqual(self.changed(SERVICE), (0, ""))

    def test_include_secrets_and_staged_files(self):
        secret, staged = self.write("token", "new"), self.write("nodes.json", "[1]")
        yielding, gone = self.write("theirs", "edited"), self.folder + "/given-up"
        self.memory = {
            "secrets": {secret: {"sha256": files.sha(b"old")}},
            "placed": {path: files.sha(b"[]") for path in (staged, yielding, gone)}, "yields": [yielding],
        }
        self.assertEqual(self.changed(), (2, "%s, %s" % (staged, secret)))

    def test_include_the_daemon(self):
        own = {"path": self.write("node.conf", "x"), "digest": "other", "mode": "0644", "owner": "root"}
        self.replace(alterations.release, "load", lambda digest: {"files": [own]})
        drop_in = {"what": "/etc/systemd/system/p2p.service.d/by-hand.conf"}
        self.assertEqual(self.changed({"alterations": [drop_in], "stale": True}), (2, "%s, %s" % (drop_in["what"], own["path"])))
        self.assertEqual(self.changed({"alterations": [], "stale": True})[1], "the daemon's unit, " + own["path"])

    def test_include_support_services(self):
        unit, spec = self.write("x.service", "[Service]"), {"service": "[Service]", "argv": ["x"]}
        managers = {"forwarder": Manager(unit), "tailscaled": Manager(unit, unknown=True), "exporter": Manager(unit, stale=True), "cloudflared": Manager(self.write("y.service", "edited"))}
        self.replace(alterations.support, "known", lambda: sorted([*managers, "lost"]))
        self.replace(alterations.support, "load", lambda name: dict(spec, name=name) if name in managers else None)
        self.replace(alterations.support, "service_for", lambda spec: managers[spec["name"]])
        self.replace(alterations.support, "runner", lambda spec, **_: "#!/bin/sh\n")
        self.replace(alterations.contents, "alteration", lambda *words, **more: None)
        self.assertEqual(self.changed(), (3, "service cloudflared, service exporter, service lost"))

    def test_include_programs_and_the_firewall(self):
        self.replace(alterations.tools, "facts", lambda: {"cloudflared": {"intact": False}, "tailscale": {"intact": True}})
        self.replace(alterations.firewall, "facts", lambda *wanted: {"able": True, "state": "edited"})
        self.assertEqual(self.changed(), (2, "cloudflared, firewall rules"))

    def test_of_one_kind_are_reported_when_another_cannot_be_checked(self):
        def broken(*wanted):
            raise OSError("no nft")

        self.replace(alterations.firewall, "facts", broken)
        self.replace(alterations.tools, "facts", lambda: {"cloudflared": {"intact": False}})
        with mock.patch.object(alterations.sys, "stderr"):
            self.assertEqual(self.changed(), (1, "cloudflared"))

    def test_are_named_in_a_few_words(self):
        self.assertEqual(alterations.named(["a", "b", "c", "d", "e"]), "a, b, c and 2 more")


if __name__ == "__main__":
    unittest.main()
