"""The environment of services, and which answers count as ready."""
import base64
import hashlib
import http.server
import json
import os
import pwd
import subprocess
import threading
import unittest
from unittest import mock

from earlier_scripts import earlier
from private import ROOT, needs_root
from agent import paths
from agent.release import launcher, release
from agent.services import readiness, service_own, support
from agent.system import contents, files

ME = pwd.getpwuid(os.geteuid()).pw_name
OWNERS = {"TUNNEL_TOKEN": "t", "TS_AUTHKEY": "k", "http_proxy": "http://192.0.2.1:1", "PYTHONPATH": "/nowhere", "LD_PRELOAD": "", "PATH": "/bin:/usr/bin"}
MINE, THEIRS = "11111111-aaaa-4aaa-8aaa-111111111111", "22222222-aaaa-4aaa-8aaa-222222222222"


class UnitOfAService(unittest.TestCase):
    def test_comes_with_the_digest_of_what_a_run_has_written(self):
        spec = {"name": "web", "user": ME, "environment": {}, "argv": ["/bin/true"], "service": "[Service]\n"}
        service = mock.Mock(**{"fact.return_value": None, "look.return_value": {"digest": "edited", "text": ""}})
        with mock.patch.object(support, "load", return_value=spec), mock.patch.multiple(support.services, of=lambda *_: service, why_ended=lambda _: None):
            found = support.facts("systemd", None, [], ["web"])
        self.assertEqual(found["web"]["file"]["madeFrom"], hashlib.sha256(b"[Service]\n").hexdigest())


class Environment(unittest.TestCase):
    def test_of_a_support_service_is_exactly_that_of_its_spec(self):
        path = ROOT + "/service"
        spec = {"name": "web", "user": ME, "environment": {"A": "1 2"}, "argv": ["/usr/bin/env"]}
        files.write(path, support.runner(spec).encode(), 0o755, ME)
        told = subprocess.run([path], env=OWNERS, stdout=subprocess.PIPE, text=True, check=True).stdout
        told = dict(line.split("=", 1) for line in told.splitlines())
        self.assertEqual(sorted(told), ["A", "HOME", "LANG", "LOGNAME", "PATH", "RINGRIFT_P2P_SERVICE", "USER"])
        self.assertEqual((told["A"], told["PATH"]), ("1 2", support.BIN + ":/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"))

    def test_of_the_daemon_has_its_machines_variables_and_no_others(self):
        folder = ROOT + "/launch"
        files.make_dirs(folder)
        launch = {"argv": ["/usr/bin/env"], "workingDirectory": "/", "environment": {"A": "1", "PYTHONPATH": "/ours"}}
        files.write(folder + "/release.json", json.dumps({"launch": launch}).encode())
        script = launcher.TEXT.split("\n", 1)[1]
        files.write(folder + "/run", script.encode())
        machine = {"CUDA_VISIBLE_DEVICES": "1", "VAST_CONTAINERLABEL": "C.1"}
        told = subprocess.run(["python3", "-IB", folder + "/run"], env={**OWNERS, **machine}, stdout=subprocess.PIPE, text=True, check=True).stdout
        self.assertEqual(dict(line.split("=", 1) for line in told.splitlines()), {**machine, **launch["environment"]})

    def test_with_a_forwarder_has_no_tailnet_addresses_of_peers(self):
        folder = ROOT + "/forwarded"
        notes = "%s/%s" % (folder, launcher.REGISTRY)
        known = {"timestamp": "t", "nodes": {"h2": {"tailscale_ip": "100.64.0.2", "dynamic_port": 22}}}
        files.make_dirs(os.path.dirname(notes), ME)
        for path, left in (("/usr/bin", "100.64.0.2"), (paths.BASE + "/no-tailscale:/usr/bin", None)):
            files.write(notes, json.dumps(known).encode())
            launch = {"argv": ["/bin/true"], "workingDirectory": folder, "environment": {"PATH": path}}
            files.write(folder + "/release.json", json.dumps({"launch": launch}).encode())
            files.write(folder + "/run", launcher.TEXT.split("\n", 1)[1].encode())
            subprocess.run(["python3", "-IB", folder + "/run"], check=True)
            self.assertEqual(json.loads(files.text_of(notes)), {"timestamp": "t", "nodes": {"h2": {"tailscale_ip": left, "dynamic_port": 22}}})


class EarlierVersion(unittest.TestCase):
    """Files of the agent's first version are accepted, and updated without a restart."""
    SPEC = {"name": "web", "user": ME, "environment": {}, "argv": ["/bin/true"]}

    def check(self, path, now, before):
        files.make_dirs(os.path.dirname(path), ME)
        files.write(path, before.encode(), 0o755, ME)
        self.assertNotEqual(now, before)
        self.assertIsNone(contents.alteration(path, now, "0755", ME, earlier=before))
        with mock.patch.object(files.put, "__defaults__", ("0644", ME)):
            self.assertIsNone(contents.put_text(path, now, "0755", before))
            self.assertEqual(files.text_of(path), now)
            files.write(path, b"edited", 0o755, ME)
            self.assertEqual(contents.alteration(path, now, "0755", ME, earlier=before)["is"], "edited")
            self.assertIsNotNone(contents.put_text(path, now, "0755", before))

    def test_scripts(self):
        self.check(ROOT + "/opt/a/run", support.runner(self.SPEC), support.runner(self.SPEC, inherits=True))
        self.check(ROOT + "/opt/a/start", service_own.STARTER, earlier("starter-1"))

    @needs_root
    def test_a_release(self):
        content = {"launch": {}, "secrets": {}}
        digest = files.sha(json.dumps(content, sort_keys=True, separators=(",", ":")).encode())[:16]
        with mock.patch.object(files.put, "__defaults__", ("0644", ME)):
            self.assertEqual(release.store(digest, content), ("absent", digest))
            run = "%s/%s/run" % (release.RELEASES, digest)
            files.write(run, earlier("launcher-1").encode(), 0o755, ME)
            with mock.patch.object(contents.alteration, "__defaults__", ("0644", ME, None)):
                self.assertTrue(release.intact(digest))
                self.assertIsNone(release.store(digest, content))
        self.assertEqual(files.text_of(run), launcher.TEXT)


class Connector(http.server.BaseHTTPRequestHandler):
    serves = MINE

    def do_GET(self):
        answers = {"/ready": {"status": 200}, "/diag/tunnel": self.serves and {"tunnelID": self.serves}}
        body = answers.get(self.path)
        self.send_response(200 if body else 404)
        self.end_headers()
        self.wfile.write(json.dumps(body).encode())

    def log_message(self, *words):
        pass


class Ready(unittest.TestCase):
    def why(self, serves):
        token = ROOT + "/token"
        files.write(token, base64.b64encode(json.dumps({"a": "x", "t": MINE, "s": "x"}).encode()), 0o600, ME)
        handler = type("Handler", (Connector,), {"serves": serves})
        with http.server.HTTPServer(("127.0.0.1", 0), handler) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            url = "http://127.0.0.1:%d/ready" % server.server_port
            why = readiness.unready({"url": url}, ["cloudflared", "tunnel", "run", "--token-file", token])
            server.shutdown()
        return why and why.partition("/ready: ")[2]

    def test_asks_a_connector_which_tunnel_it_serves(self):
        self.assertIsNone(self.why(MINE))
        self.assertEqual(self.why(THEIRS), "serves the tunnel %s instead of %s" % (THEIRS, MINE))

    def test_accepts_an_older_connector_that_does_not_report_it(self):
        self.assertIsNone(self.why(None))


if __name__ == "__main__":
    unittest.main()
