"""Which proxy a host takes, what bypasses it, and what a failed run says about it."""

import http.server
import os
import subprocess
import tempfile
import threading
import unittest
import urllib.request
from pathlib import Path
from unittest import mock

import private  # noqa: F401

from agent import journal
from agent.network import proxy, system_proxy
from agent.services import proxy_services, support
from agent.system import logins, shell

URL = "http://proxy.test:3128"
OURS = {"use": URL, "setting": "p2p:proxy", "noProxy": ["192.0.2.0/24"], "fleet": ["gpu.test"]}
LOGIN = {"setting": "proxy", "address": URL, "user": "al", "password": "it's $ecret@"}


class Parse(unittest.TestCase):
    def test_the_usual_ways_to_write_it(self):
        for text in (
            f'PATH="/bin"\nhttps_proxy="{URL}"',
            f"export HTTPS_PROXY='{URL}' # office\r\n",
            "https_proxy=proxy.test:3128",
            f"https_proxy={URL}; export https_proxy",
            f"\ufeffexport\thttps_proxy={URL};",
            f"ftp_proxy=other.test https_proxy={URL} # office",
            f"[Service]\r\nEnvironment = LANG=C \\\r\n  https_proxy={URL}\r\n",
            f'[Manager]\nDefaultEnvironment="LANG=C" "HTTPS_PROXY={URL}"',
        ):
            self.assertEqual(system_proxy.parse(text), {"https_proxy": URL}, text)

    def test_a_password_in_an_environment_file_stays_as_it_is(self):
        url = "http://DOM\\al:a$b#c&d;(e`@proxy.test:3128"
        for text in f"https_proxy={url}", f'https_proxy="{url}" # office':
            self.assertEqual(system_proxy.parse(text), {"https_proxy": url})

    def test_a_script_may_refer_to_its_own_variables(self):
        text = f'P={URL}\nexport http_proxy="$P" https_proxy=${{P}}\nexport no_proxy=$(hostname)'
        self.assertEqual(system_proxy.parse(text, True), {"http_proxy": URL, "https_proxy": URL})

    def test_comments_empty_values_and_functions_name_none(self):
        for text in (f"#https_proxy={URL}", "https_proxy=", f"on() {{\n  https_proxy={URL}\n}}"):
            self.assertEqual(system_proxy.parse(text, True), {}, text)


class OnAHost(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.system = Path(folder.name) / "environment"
        for patch in (
            mock.patch.multiple(system_proxy, SOURCES=(str(self.system),), TAILSCALED=()),
            mock.patch.object(support, "SUPPORT", folder.name),
            mock.patch.object(support, "before_change", return_value={"tailscaled": "undo"}),
            mock.patch.object(journal, "say"),
            mock.patch.dict(os.environ, clear=True),
        ):
            patch.start()
            self.addCleanup(patch.stop)
        self.addCleanup(logins.use, [])


class Downloads(OnAHost):
    def test_programs_get_the_hosts_own_proxy_unless_it_is_turned_off(self):
        self.system.write_text(f"https_proxy={URL}\nno_proxy=.corp.test\n")
        proxy.use_for_downloads({})
        self.assertEqual(shell.environment()["https_proxy"], URL)
        self.assertIn(",.corp.test", shell.environment()["no_proxy"])
        proxy.use_for_downloads({"proxy": {"use": "none"}})
        self.assertNotIn("https_proxy", shell.environment())

    def test_loopback_fleet_and_ranges_bypass_it_also_for_urllib(self):
        tools = [{"url": "http://192.0.2.7:8080/a"}, {"url": "https://127.9.9.9/b"}]
        proxy.use_for_downloads({"proxy": OURS, "tools": tools})
        hosts = ("127.0.0.1", "localhost", "127.9.9.9", "192.0.2.7:8080", "gpu.test", "other.test")
        found = [bool(urllib.request.proxy_bypass(host)) for host in hosts]
        self.assertEqual(found, [True] * 5 + [False])


@unittest.skipUnless(os.geteuid() == 0, "needs root")
class Services(OnAHost):
    def converge(self, spec):
        services = [
            {"name": name, "user": "root", "files": [], "argv": ["/usr/bin/env"]}
            for name in ("tailscaled", "cloudflared")
        ]
        run, undos = journal.Run("prepare", "h1"), {}
        prepare = {"services": services, "manager": "own", "startScript": None, "proxy": spec}
        made = proxy_services.converge(run, prepare, undos)
        self.assertEqual(made[1], services[1])
        return made[0], [step["status"] for step in run.steps], undos

    def test_a_host_without_a_proxy_gets_nothing(self):
        service, steps, undos = self.converge({})
        self.assertEqual((service["argv"], steps, undos), (["/usr/bin/env"], [], {}))
        self.assertIsNone(proxy_services.fact({"services": [{"name": "tailscaled"}]}))

    def test_the_password_reaches_the_process_but_not_its_command(self):
        logins.use([LOGIN])
        service, steps, undos = self.converge(OURS)
        self.assertEqual((steps, undos), (["changed"], {"tailscaled": "undo"}))
        self.assertNotIn("ecret", repr(service))
        command = [*service["argv"], "sh", "-c", 'echo "${https_proxy#*//}"']
        printed = subprocess.check_output(command, text=True)
        self.assertEqual(printed, "al:it%27s%20%24ecret%40@proxy.test:3128\n")
        self.assertEqual(os.stat(proxy_services.path_of("tailscaled")).st_mode & 0o777, 0o600)
        self.assertEqual(self.converge(OURS)[1], [])

    def test_tailscaled_neither_logs_nor_uploads_the_password(self):
        logins.use([LOGIN])
        script = """echo "tshttpproxy: using proxy $https_proxy for URL: https://c/key" >&2
        echo "tshttpproxy: CONNECT response from $https_proxy (auth Basic YWw6(9 bytes)): 200 OK"
        echo $TS_NO_LOGS_NO_SUPPORT"""
        command = [*self.converge(OURS)[0]["argv"], "sh", "-c", script]
        self.assertEqual(
            subprocess.check_output(command, text=True).splitlines(),
            [
                "tshttpproxy: using proxy http://****@proxy.test:3128 for URL: https://c/key",
                "tshttpproxy: CONNECT response from http://****@proxy.test:3128: 200 OK",
                "true",
            ],
        )
        self.assertEqual(proxy_services.installed("tailscaled").shown(), URL)

    def test_a_new_password_is_drift_that_does_not_show_it(self):
        logins.use([LOGIN])
        self.converge(OURS)
        with mock.patch.object(support, "load", return_value={"user": "root"}):
            facts = [
                proxy_services.fact(
                    {"services": [{"name": "tailscaled"}], "proxy": dict(OURS, login=login)}
                )
                for login in (LOGIN, dict(LOGIN, password="another secret"))
            ]
        self.assertEqual([len(fact["changes"]) for fact in facts], [0, 1])
        self.assertNotIn("ecret", repr(facts))

    def test_a_proxy_that_was_removed_leaves_no_file(self):
        self.system.write_text(f"https_proxy={URL}\n")
        self.converge({})
        self.system.unlink()
        self.assertEqual(self.converge({})[1], ["changed"])
        self.assertFalse(os.path.exists(proxy_services.path_of("tailscaled")))


class Explain(OnAHost):
    def explained(self, status, error="pip: no matching distribution", login=""):
        class Handler(http.server.BaseHTTPRequestHandler):
            def answer(self):
                self.send_response_only(status)
                self.end_headers()

        Handler.do_HEAD = Handler.do_CONNECT = Handler.answer
        with http.server.HTTPServer(("127.0.0.1", 0), Handler) as server:
            self.system.write_text(f"https_proxy=http://{login}127.0.0.1:{server.server_port}\n")
            if status:
                threading.Thread(target=server.handle_request, daemon=True).start()
            else:
                server.server_close()
            run = journal.Run("prepare", "h1")
            run.error = error
            proxy.explain(run, proxy.for_downloads({}, None))
        return run.error[len(error) :]

    def test_names_the_proxy_its_source_and_its_fault(self):
        self.assertRegex(self.explained(None), r"127.0.0.1:\d+ of /\S+/environment does not answer")
        self.assertIn("requires a login", self.explained(407))
        refused = self.explained(407, login="al:hunter2@")
        self.assertIn("refuses the login", refused)
        self.assertNotIn("hunter2", refused)
        self.assertIn("answers 403 for a.invalid", self.explained(403, "https://a.invalid/x: no"))

    def test_a_proxy_that_works_is_not_blamed(self):
        self.assertEqual(self.explained(502), "")
        self.assertEqual(self.explained(200, "https://a.invalid/x: HTTP status 404"), "")
