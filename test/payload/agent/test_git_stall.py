"""The real git against servers on the loopback that are silent, stop halfway, or are slow."""

import contextlib
import os
import pwd
import shutil
import socket
import subprocess
import tempfile
import threading
import time
import unittest
from pathlib import Path
from unittest import mock

from private import ROOT

# isort: split
from agent import journal, state
from agent.git import git, git_remote, git_stall
from agent.machine import inspection

STALLED = "the server has sent nothing for 1.5 s"


class Fetch(unittest.TestCase):
    def setUp(self):
        self.origin = tempfile.mkdtemp(dir=ROOT)
        Path(self.origin, "noise").write_bytes(os.urandom(6000))
        own = ["git", "-C", self.origin, "-c", "user.name=t", "-c", "user.email=t@example.com"]
        for words in (["init", "-q"], ["add", "."], ["commit", "-qm", "noise"]):
            subprocess.run(own + words, check=True)
        self.commit = subprocess.check_output([*own, "rev-parse", "HEAD"], text=True).strip()
        owner = pwd.getpwuid(os.getuid()).pw_name
        self.repository = git.Repository(tempfile.mkdtemp(dir=ROOT), owner)
        self.repository.init()
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(self.listener.close)
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        patch = mock.patch.object(git_stall, "QUIET_SECONDS", 1.5)
        patch.start()
        self.addCleanup(patch.stop)
        self.addCleanup(state.update, runningGit=None)

    def serve(self, pause, limit=10**6):
        """Speaks git's own protocol, and sends up to `limit` bytes, 200 after each pause."""

        def answer():
            with self.listener.accept()[0] as link, contextlib.suppress(OSError):
                link.recv(int(link.recv(4), 16) - 4, socket.MSG_WAITALL)
                argv = ["git", "upload-pack", self.origin]
                env = dict(os.environ, GIT_PROTOCOL="version=2")
                with subprocess.Popen(argv, stdin=link, stdout=subprocess.PIPE, env=env) as server:
                    for count, part in enumerate(iter(lambda: server.stdout.read1(200), b"")):
                        time.sleep(pause)
                        link.sendall(part if count * 200 < limit else b"")

        threading.Thread(target=answer, daemon=True).start()

    def fetch(self, scheme):
        git_remote.fetch(self.repository, f"{scheme}://{self.address}/d.git", self.commit, ())

    def test_fails_at_a_silent_server_without_a_second_try_and_leaves_no_helper(self):
        schemes = ["http", "git"] + ["ssh"] * bool(shutil.which("ssh"))
        for scheme in schemes:
            with self.subTest(scheme), self.assertRaisesRegex(journal.Failed, STALLED):
                self.fetch(scheme)
        self.listener.setblocking(False)
        for _ in schemes:
            self.listener.accept()[0].close()
        self.assertRaises(BlockingIOError, self.listener.accept)
        left = [argv for _, argv in inspection.processes() if self.address in " ".join(argv)]
        self.assertEqual(left, [])

    def test_fails_when_the_server_stops_halfway(self):
        self.serve(0, 4000)
        self.assertRaisesRegex(journal.Failed, STALLED, self.fetch, "git")

    @unittest.skipUnless(os.path.exists("/proc/self/io"), "needs Linux")
    def test_goes_on_while_even_one_packet_takes_longer_than_the_limit(self):
        self.serve(0.1)
        self.fetch("git")
        self.assertTrue(self.repository.has_whole(self.commit))

    def test_keeps_its_own_time_limit(self):
        self.serve(0.1)
        with mock.patch.object(git, "TIMEOUT_SECONDS", 0.5):
            self.assertRaisesRegex(journal.Failed, "out of time", self.fetch, "git")
