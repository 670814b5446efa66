"""The identity of machines with a copied disk, and of containers that share a volume."""
import os
import pwd
import subprocess
import unittest
from unittest import mock

from private import ROOT
from agent import paths, state
from agent.machine import host_keys, machine, volume
from agent.phases import absent, prepare
from agent.services import support
from agent.system import files
from agent.tailnet import tailnet

ME = pwd.getpwuid(os.geteuid()).pw_name
FIRST, SECOND = {"/etc/machine-id": "a", "uuid": "1"}, {"/etc/machine-id": "b", "uuid": "1"}


def put(path, text, mode=0o644):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    files.write(path, text.encode(), mode, ME)


class Machine(unittest.TestCase):
    def setUp(self):
        self.addCleanup(state.update, machine={}, tailnet={})

    def on(self, ids):
        return mock.patch.object(machine, "ids", lambda: ids)

    def test_is_recognized_as_another_one_by_any_of_its_ids(self):
        state.update(machine={})
        with self.on(FIRST):
            self.assertFalse(machine.is_copy())
            machine.remember()
            self.assertFalse(machine.is_copy())
        for ids, is_copy in ((SECOND, True), ({"uuid": "2"}, True), ({"uuid": "1", "instance": "x"}, False), ({}, False)):
            with self.on(ids):
                self.assertEqual(machine.is_copy(), is_copy, ids)

    def test_set_up_by_the_first_version_keeps_its_identity_unless_it_is_renamed(self):
        node = ROOT + "/node-id"
        put(node, "h6\n")
        self.addCleanup(state.update, lastRun=None)
        with self.on(FIRST), mock.patch.object(machine, "NODE_ID", node):
            state.update(machine={}, lastRun=None)
            self.assertFalse(machine.is_copy("h7"))
            state.update(lastRun={"id": "1"})
            self.assertEqual([machine.is_copy(name) for name in ("h6", "h7", "")], [False, True, False])
            machine.remember()
            self.assertFalse(machine.is_copy("h7"))

    def test_has_the_ids_of_the_instance(self):
        places = {machine.MACHINE_ID: "A\n", machine.INSTANCE_ID: machine.NO_INSTANCE, machine.HARDWARE_ID: "u"}
        with mock.patch.object(files, "text_of", lambda path: places.get(path, "0 / /docker/containers/%s/hostname /etc/hostname" % ("0f" * 32))):
            for container, where in ((False, machine.HARDWARE_ID), (True, "container")):
                with mock.patch.object(machine.inspection, "is_container", lambda: container), mock.patch.object(machine.inspection, "init", lambda: "systemd"):
                    self.assertEqual(sorted(machine.find_ids()), sorted([machine.MACHINE_ID, where]))

    def copied(self):
        """The first machine's state and identity, on the second machine."""
        for program in (tailnet.OURS, paths.BASE + "/bin/tailscale"):
            put(program, "#!/bin/sh\nexit 0\n", 0o755)
        put(paths.BASE + "/tailscale/tailscaled.state", "the original's key")
        state.update(machine=FIRST, tailnet={"nodeId": "n1", "login": True})

    def test_with_a_copied_disk_gets_its_own_identity_and_logs_out_no_other(self):
        for begin in ("prepare", "absent"):
            self.copied()
            run, calls = mock.Mock(node="h7", notes=[]), []
            run.step = lambda name, action, *args: calls.append(name) or (action(*args), True)[1]
            with self.on(SECOND), mock.patch.object(support, "remove", lambda name: calls.append("stop " + name)), \
                    mock.patch.object(tailnet, "run", lambda argv, **_: (calls.append(" ".join(argv[1:])), (0, ""))[1]):
                self.assertIsNone(tailnet.leave(True, "h7"))
                if begin == "prepare":
                    self.assertTrue(prepare.own_identity(run, "h7"))
                else:
                    absent.own_identity(run)
                self.assertFalse(machine.is_copy())
            self.assertEqual(calls[:2], ["identity", "stop tailscaled"])
            self.assertFalse([call for call in calls if "logout" in call])
            self.assertFalse(os.path.exists(paths.BASE + "/tailscale"))
            self.assertEqual((state.load()["machine"], state.load()["tailnet"]), (SECOND, {}))

    def test_with_a_copied_disk_does_not_report_the_copied_login_as_its_own(self):
        self.copied()
        status = {"BackendState": "Running", "Self": {"ID": "n1"}}
        with mock.patch.object(tailnet, "ask", lambda *words: status if words[0] == "status" else {}):
            with self.on(FIRST):
                self.assertEqual([tailnet.fact("h6")[key] for key in ("backend", "nodeId", "joined")], ["Running", "n1", True])
            with self.on(SECOND):
                told = tailnet.fact("h7")
        self.assertEqual([told[key] for key in ("backend", "nodeId", "joined", "loggedIn")], ["NeedsLogin", None, False, False])


class Volume(unittest.TestCase):
    def setUp(self):
        self.top, self.ssh = ROOT + "/volume/.ringrift-p2p", ROOT + "/etc/ssh"
        files.remove_tree(ROOT + "/volume")
        os.makedirs(ROOT + "/volume")
        for patch in (
            mock.patch.object(volume, "tops", lambda: [self.top]), mock.patch.object(host_keys, "mounted", lambda: self.top),
            mock.patch.object(host_keys, "SSH", self.ssh), mock.patch.object(host_keys, "START_SCRIPTS", []),
            mock.patch.object(tailnet, "TAILNET_VOLUME", self.top), mock.patch.object(os, "geteuid", lambda: 0),
        ):
            patch.start()
            self.addCleanup(patch.stop)

    def container(self, name):
        """This process stands for that container: its disk has its own host keys."""
        put(self.ssh + "/ssh_host_ed25519_key", name, 0o600)
        patch = mock.patch.object(volume, "names", lambda: [name])
        patch.start()
        self.addCleanup(patch.stop)

    def keep(self, *nodes):
        for node in nodes:
            self.container(node)
            host_keys.keep(node)
            self.assertEqual(host_keys.fact(node)["fault"], None)

    def test_has_separate_keys_and_devices_for_each_node(self):
        self.keep("c1", "c2", "c3")
        kept = [files.text_of(volume.folder(self.top, node) + "/ssh/ssh_host_ed25519_key") for node in ("c1", "c2", "c3")]
        self.assertEqual(kept, ["c1", "c2", "c3"])
        self.assertEqual(len({tailnet.folder(node) for node in ("c1", "c2", "c3")}), 3)

    def test_keeps_the_folder_that_the_first_version_created(self):
        put(self.top + "/tailscale/tailscaled.state", "key")
        put(self.top + "/node", "c1\n")
        self.assertEqual(tailnet.folder("c1"), self.top)
        self.assertEqual(tailnet.folder("c2"), self.top + "/nodes/c2")

    def test_restores_the_keys_of_its_own_container_on_a_new_disk(self):
        self.keep("c1", "c2")
        script = files.text_of(self.top + "/start").replace("/etc/ssh", self.ssh).replace("$(uname -n)", "c2").replace("/run/sshd.pid", ROOT + "/no")
        put(self.top + "/start", script, 0o755)
        put(self.ssh + "/ssh_host_ed25519_key", "new", 0o600)
        subprocess.run([self.top + "/start"], env={"PATH": os.environ["PATH"]}, check=False)
        self.assertEqual(files.text_of(self.ssh + "/ssh_host_ed25519_key"), "c2")

    def test_loses_only_the_data_of_a_node_that_leaves(self):
        for order in (["c1", "c2"], ["c2", "c1"]):
            self.keep("c1", "c2")
            for node in order:
                put(tailnet.folder(node) + "/tailscale/tailscaled.state", node)
            first, last = order
            stays = {path: files.text_of(path) for path in (volume.folder(self.top, last) + "/ssh/ssh_host_ed25519_key", tailnet.folder(last) + "/tailscale/tailscaled.state")}
            for node in order:
                self.assertNotEqual(host_keys.traces(node), [])
                host_keys.forget(node)
                volume.remove(self.top, node, ["tailscale"])
                self.assertEqual(host_keys.traces(node), [])
                if node == first:
                    self.assertEqual({path: files.text_of(path) for path in stays}, stays)
                    self.container(last)
                    self.assertEqual(host_keys.fact(last)["fault"], None)
            self.assertFalse(os.path.exists(self.top))


if __name__ == "__main__":
    unittest.main()
