"""What a host says when the real git is refused by a server on the loopback."""

import os
import pwd
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import TCPServer

from private import ROOT

# isort: split
from agent import journal
from agent.git import git, git_remote
from agent.python import pip_errors
from agent.system import logins

TOKEN = "planted-token"
GITHUB = "Invalid username or token."


class Forge(BaseHTTPRequestHandler):
    def do_GET(self):
        status, text = self.server.answer if self.headers["Authorization"] else (401, "")
        self.send_response(status)
        self.send_header("WWW-Authenticate", "Basic")
        self.send_header("Content-Type", "text/plain")
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


class RefusedToken(unittest.TestCase):
    def setUp(self):
        self.server = TCPServer(("127.0.0.1", 0), Forge)
        threading.Thread(target=self.server.serve_forever, args=(0.01,)).start()
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)
        self.url = f"http://127.0.0.1:{self.server.server_address[1]}/daemon.git"
        owner = pwd.getpwuid(os.getuid()).pw_name
        self.repository = git.Repository(tempfile.mkdtemp(dir=ROOT), owner)
        self.repository.init()
        login = {"address": self.url, "user": "ada", "password": TOKEN}
        logins.use([{"setting": "source.repository", **login}])
        self.addCleanup(logins.use, [])

    def error(self, *answer):
        self.server.answer = answer
        run = journal.Run("prepare", "h1")
        run.step("source", git_remote.fetch, self.repository, self.url, "f" * 40, ())
        self.assertNotIn(TOKEN, run.error)
        return run.error

    def test_is_named_with_its_setting(self):
        echo = (403, f"The token has expired: {TOKEN}")
        for answer in ((401, GITHUB), (401, "HTTP Basic: Access denied."), echo):
            self.assertRegex(self.error(*answer), "^source: the git token has expired.*p2p:source")

    def test_is_not_blamed_for_other_failures(self):
        missing = "Repository not found."
        for answer in ((404, missing), (401, missing), (403, "Not allowed."), (502, "")):
            self.assertNotIn("expired", self.error(*answer))

    def test_is_named_although_git_erases_it_from_the_hosts_store(self):
        logins.use([])
        store = Path(self.repository.path, "store")
        store.write_text(self.url.replace("//", f"//ada:{TOKEN}@") + "\n")
        self.repository.settings = ["credential.helper=", f"credential.helper=store --file={store}"]
        self.assertRegex(self.error(401, GITHUB), "has expired.*on the host")
        self.assertNotIn("expired", self.error(401, GITHUB))

    def test_is_named_for_a_requirement(self):
        output = f"  remote: {GITHUB}\n  fatal: Authentication failed for '{self.url}'\nerror: x"
        self.assertRegex(pip_errors.explain(output), "has expired.*requirement.*daemon.git")
