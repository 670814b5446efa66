"""What keeps a probe of a host cheap, and its fallbacks. Run by agentUnits.test.ts."""
import base64, zlib
import glob
import json
import os
import socket
import stat
import subprocess
import sys
import threading
import unittest
import xmlrpc.client
from unittest import mock

import private
from private import PAYLOAD, ROOT

from agent import state
from agent.facts import facts
from agent.network import http_get, ports
from agent.python import venv
from agent.services import service_supervisord
from agent.system import files, shell, stage

MEMBERS = {"statename": ("string", "RUNNING"), "pid": ("int", "65"), "description": ("string", "pid 65, uptime 0:13:24")}
FOUND = "".join("<member>\n<name>%s</name>\n<value><%s>%s</%s></value>\n</member>" % (name, kind, value, kind) for name, (kind, value) in MEMBERS.items())


def served(family, address, answer):
    """Answers one connection, and returns the request."""
    server, asked = socket.socket(family), []
    server.bind(address)
    server.listen(1)

    def serve():
        link, _ = server.accept()
        asked.append(link.recv(1 << 16).decode())
        link.sendall(answer.encode())
        link.close()

    thread = threading.Thread(target=serve, daemon=True)
    thread.start()
    return server, thread, asked


class SmallAnswers(unittest.TestCase):
    def ask(self, answer):
        server, _, _ = served(socket.AF_INET, ("127.0.0.1", 0), answer)
        try:
            return http_get.get("127.0.0.1", server.getsockname()[1], "/x", 5)
        finally:
            server.close()

    def test_with_and_without_a_length(self):
        self.assertEqual(self.ask("HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}more"), (200, b"{}"))
        self.assertEqual(self.ask("HTTP/1.0 503 Busy\r\n\r\nlater"), (503, b"later"))

    def test_that_are_incomplete_count_as_none(self):
        for answer, why in (("", "without an answer"), ("SSH-2.0-x\r\n", "is not HTTP"), ("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{", "is incomplete")):
            with self.assertRaisesRegex(ValueError, why):
                self.ask(answer)


class ASupervisord(unittest.TestCase):
    """Its socket, and supervisorctl for when the socket gives no answer."""

    def status(self, answer, section="serverurl=unix://%s  ; its socket"):
        folder = "%s/supervisord-%d" % (ROOT, id(self))
        os.makedirs(folder, exist_ok=True)
        place, conf, ctl = folder + "/socket", folder + "/conf", folder + "/ctl"
        with open(conf, "w") as stream:
            stream.write("[supervisorctl]\n%s\n" % (section.replace("%s", place)))
        with open(ctl, "w") as stream:
            stream.write('#!/bin/sh\necho "ringrift-p2p-node   FATAL   Exited too quickly"\n')
        os.chmod(ctl, stat.S_IRWXU)
        service = service_supervisord.Supervisord()
        service.conf, service.ctl = conf, [ctl]
        if answer is None:
            return service.status()
        server, _, asked = served(socket.AF_UNIX, place, answer)
        try:
            told = service.status()
            self.assertIn("<string>ringrift-p2p-node</string>", asked[0])
            return told
        finally:
            server.close()
            os.remove(place)

    def test_is_queried_over_its_socket(self):
        self.assertEqual(self.status("HTTP/1.0 200 OK\r\n\r\n<struct>%s</struct>" % FOUND), ("RUNNING", "pid 65, uptime 0:13:24", 65))

    def test_without_the_program_reports_it_as_missing(self):
        self.assertIsNone(self.status("HTTP/1.0 200 OK\r\n\r\n<fault><string>BAD_NAME: ringrift-p2p-node</string>"))

    def test_gives_its_log_over_its_socket_or_else_by_supervisorctl(self):
        log, place = "spawned: 'a' with pid 4\n<b> &lt; c\n", ROOT + "/log-socket"
        service = service_supervisord.Supervisord()
        service.socket, service.ctl = lambda: place, ["echo"]
        for answer, wanted in (((log,), log), (xmlrpc.client.Fault(20, "NO_FILE"), "maintail -20000\n")):
            server, _, asked = served(socket.AF_UNIX, place, "HTTP/1.0 200 OK\r\n\r\n" + xmlrpc.client.dumps(answer, methodresponse=True))
            with server:
                self.assertEqual(service.main_log(), wanted)
            os.remove(place)
            self.assertEqual(xmlrpc.client.loads(asked[0].partition("\r\n\r\n")[2]), ((-20000, 0), "supervisor.readLog"))

    def test_with_a_password_or_another_socket_is_queried_by_supervisorctl(self):
        told = ("FATAL", "Exited too quickly", None)
        self.assertEqual(self.status("HTTP/1.0 401 Unauthorized\r\n\r\n"), told)
        self.assertEqual(self.status(None), told)
        self.assertEqual(self.status(None, "serverurl=http://127.0.0.1:9001"), told)


class Packages(unittest.TestCase):
    def test_are_searched_on_the_interpreters_path(self):
        folder = ROOT + "/site"
        os.makedirs(folder + "/present", exist_ok=True)
        open(folder + "/present/__init__.py", "w").close()
        os.makedirs(os.path.dirname(state.FILE), exist_ok=True)
        state.update(searchPath=[])
        self.assertFalse(venv.are_there(["present"]))
        state.update(searchPath=[folder])
        self.assertTrue(venv.are_there(["present"]))
        self.assertFalse(venv.are_there(["present", "absent"]))
        open(folder + "/present/part.py", "w").close()
        self.assertTrue(venv.are_there(["present.part"]))
        self.assertFalse(venv.are_there(["present.absent"]))

    def test_that_are_compiled_already_are_not_compiled_again_for_the_daemon(self):
        folder = ROOT + "/bytecode"
        lacking, places, _ = venv.check(sys.executable, ["json", "absent"], None, bytecode=folder)
        self.assertEqual(lacking, {"absent": "ModuleNotFoundError: No module named 'absent'"})
        self.assertIn(os.path.dirname(os.__file__), places)
        subprocess.run([sys.executable, "-c", "import json.decoder"], env={"PYTHONPYCACHEPREFIX": folder}, check=True)
        # Python would have replaced a link that it cannot use with a file.
        self.assertTrue(os.path.islink(folder + "%s.%s.pyc" % (json.decoder.__file__[:-3], sys.implementation.cache_tag)))


class ReplacedLibraryParts(unittest.TestCase):
    """The probe's own versions of parts of Python's library give the same results."""

    def test_listening_sockets(self):
        with socket.socket() as one, socket.socket(socket.AF_INET6) as other:
            for link, address in ((one, "127.0.0.1"), (other, "::1")):
                link.bind((address, 0))
                link.listen(1)
            mine = {(address, link.getsockname()[1], str(os.fstat(link.fileno()).st_ino)) for link, address in ((one, "127.0.0.1"), (other, "::1"))}
            for found in (ports.listeners(), ports.told_by_tables()):
                self.assertLessEqual(mine, set(found))

    def test_patterns(self):
        os.makedirs(ROOT + "/patterns/a/.ssh", exist_ok=True)
        os.makedirs(ROOT + "/patterns/b", exist_ok=True)
        for name in ("a/x.conf", "a/.hidden.conf", "a/.conf", "b/x.conf", "b/conf", "top.conf"):
            open("%s/patterns/%s" % (ROOT, name), "w").close()
        for pattern in ("*", "*/x.conf", "a/*.conf", "a/*", "*/.ssh", "none/*", "top.conf", "none", "b/c*nf"):
            self.assertEqual(sorted(files.matching("%s/patterns/%s" % (ROOT, pattern))), sorted(glob.glob("%s/patterns/%s" % (ROOT, pattern))), pattern)

    def test_programs(self):
        self.assertEqual(shell.run(["sh", "-c", "pwd; echo err >&2; exit 3"], quiet=True)[0], 3)
        self.assertEqual(shell.run(["sh", "-c", "read x; echo out; echo err >&2"], quiet=True), (0, "out\nerr\n"))
        self.assertEqual(shell.run(["sh", "-c", "kill -9 $$"], quiet=True), (-9, ""))
        self.assertEqual(shell.run(["sleep", "60"], quiet=True, timeout=0.1), (124, "\nout of time"))
        self.assertEqual(shell.run(["no-such-program"], quiet=True)[0], 127)
        self.assertEqual(shell.run(["/no/such/program"], quiet=True)[0], 127)


class CompiledModules(unittest.TestCase):
    def load(self, code, packed=None):
        """What boot.py runs, with a module whose compiled form differs from its source."""
        folder = ROOT + "/compiled"
        os.makedirs(folder, exist_ok=True)
        with open(folder + "/code", "wb") as stream:
            stream.write(code)
        with open(PAYLOAD + "/agent/boot.py") as stream:
            boot = stream.read()
        program = "import sys; sys.argv = ['', 'facts', %r]; p = %r; exec(%r)"
        return subprocess.run([sys.executable, "-c", program % (folder + "/packed", packed or self.packed("text"), boot)], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL).stdout

    def sources(self, word):
        with open(PAYLOAD + "/import_hook.py") as stream:
            return {"import_hook.py": stream.read(), "agent/__init__.py": "", "agent/main.py": "def run(*_): print(%r)" % word}

    def packed(self, word):
        return base64.b64encode(zlib.compress(b"\0" + json.dumps(list(self.sources(word).items())).encode())).decode()

    def test_are_used_when_they_are_complete_and_for_this_python(self):
        code = stage.code(self.sources("compiled"), self.packed("text"))
        self.assertEqual(self.load(code, self.packed("another agent")), b"another agent\n")
        self.assertEqual(self.load(code), b"compiled\n")
        self.assertEqual(self.load(code[:-1]), b"text\n")
        self.assertEqual(self.load(b""), b"text\n")
        self.assertEqual(self.load(b"00000000" + code[8:]), b"text\n")


if __name__ == "__main__":
    unittest.main()
