"""Every quote of a program's output loses the host's secrets before it is cut."""

import json
import os
import unittest
from pathlib import Path
from unittest import mock

import private  # noqa: F401

# isort: split
from agent import journal, main, paths, state
from agent.facts import job_error
from agent.git import git
from agent.python import pip_errors
from agent.services import services, team_services
from agent.system import apt_errors, redaction, shell
from forwarder.jobs import failures

SECRET = "walnut-ferry-compass"
COMMIT = "0a1b2c3d" * 5


class OnHost(unittest.TestCase):
    def setUp(self):
        self.write(paths.SECRET_ENV + "1", json.dumps({"BOARD": SECRET, "ODD": 'sp ace/ä"+'}))

    def write(self, path, text):
        os.makedirs(os.path.dirname(path), exist_ok=True)
        Path(path).write_text(text)
        self.addCleanup(os.unlink, path)


class Quotes(OnHost):
    def test_have_no_part_of_a_secret_wherever_the_cut_falls(self):
        readers = {
            "daemon": lambda text: services.why_ended(mock.Mock(last_exit=lambda: (text, None))),
            "service": lambda text: team_services.last_error({"ending": "ended", "output": text}),
            "job": job_error.shorten,
            "job's exception": lambda text: job_error.shorten(f'x\n  File "a"\n    b\n{text}'),
            "program": shell.last_words,
            "pip": pip_errors.explain,
            "apt": lambda text: apt_errors.explain(text, "", []),
            "git": git.reason,
        }
        for name, read in readers.items():
            with self.subTest(name):
                self.assertIn("error: no [secret]", read(f"error: no {SECRET}"))
                for length in range(0, 520, 7):
                    text = f"error: {'x' * length}{SECRET}{'y' * 150}"
                    self.assertNotRegex(read(text), "waln|ferr|pass")

    def test_have_no_escaped_secret(self):
        for text in ('sp ace/\\u00e4\\"+', "sp%20ace%2F%C3%A4%22%2B", 'sp ace/\\xc3\\xa4"+'):
            self.assertEqual(redaction.redact(f"got {text} back"), "got [secret] back")

    def test_have_no_rest_of_a_secret_that_was_cut_before(self):
        text = f"{SECRET[9:]} was {SECRET[:9]}\u2026{SECRET[12:]} or {SECRET[:12]}"
        self.assertEqual(redaction.redact(text), "[secret] was [secret]\u2026[secret] or [secret]")

    def test_have_nothing_from_a_secret_file(self):
        contents = {
            "token": "plain-one\n",
            "access.json": '{"client_id": "the-id", "client_secret": "plain-two"}',
            "relay.json": '{"h1": {"url": "tls://h1:plain%2Fthree@h2:4222"}}',
            "alerts.yml": "receivers:\n  - routing_key: plain-four\n",
        }
        files = {
            paths.SECRET_ENV.replace("secret-env-", name): one for name, one in contents.items()
        }
        for path, text in files.items():
            self.write(path, text)
        with mock.patch.object(state, "load", lambda: {"secrets": files}):
            text = redaction.redact("h1: plain-one, plain-two, plain/three, plain-four")
        self.assertEqual(text, "h1: [secret], [secret], [secret], [secret]")

    def test_have_no_token_of_an_address(self):
        with mock.patch.object(journal, "secrets", ["t0ken-9"]):
            text = pip_errors.explain("ERROR: 403 for url: /t0ken-9/simple/")
        self.assertEqual(text, "ERROR: 403 for url: /[secret]/simple/")

    def test_keep_the_error_after_an_unclosed_quote(self):
        self.assertIn("ValueError", redaction.redact('token="abc\nValueError: "no"'))

    def test_keep_the_cause_of_an_error(self):
        variables = {"GOOGLE_APPLICATION_CREDENTIALS": "/srv/gone/gcs.json", "MAX_TOKENS": "1024"}
        launch = {"environment": {**variables, "AUTHOR": "training"}, "workingDirectory": "/gone"}
        secrets = redaction.secrets_of({"launch": launch})
        for text in (
            "FileNotFoundError: [Errno 2] No such file or directory: '/srv/gone/gcs.json'",
            "CUDA out of memory. Tried to allocate 1024.00 MiB",
            "ValueError: no training data for config_key=hex8_2p",
            "failed: {'config_key': 'hex8_2p', 'MAX_TOKENS': 1024}",
            "['train.py', '--config-key', 'hex8_2p'] failed",
            "connect(credentials='/srv/a.json', token=None, missing_keys=['conv'])",
        ):
            self.assertEqual(redaction.redact(text, secrets), text)

    def test_have_no_secret_beside_a_harmless_value(self):
        for text in (
            "config_key=a|token=hush",
            "config_key='a token=hush'",
            "env METRICS_AUTHORIZATION=hush run",
            "{'HF_TOKEN_PROD': 'hush'}",
            "auth: Bearer hushhushhush",
            "a1b2c3d4e5f6g7h8i9j0token=hush",
        ):
            self.assertNotIn("hush", redaction.redact(text, []))


class Records(OnHost):
    def test_of_an_older_agent_are_redacted_when_they_are_read(self):
        entry = {"commit": COMMIT, "error": f"soak: {SECRET}"}
        found = {"lastRun": dict(entry), "pendingSwitch": dict(entry), "history": [entry]}
        text = json.dumps(main.with_redacted_records(found))
        self.assertEqual((text.count("soak: [secret]"), text.count(COMMIT)), (3, 3))

    def test_of_this_agent_keep_the_paths_that_a_run_compares(self):
        error = f"source: /srv/{COMMIT} is in the way"
        found = main.with_redacted_records({"lastRun": {"error": error, "isRedacted": True}})
        self.assertEqual(found, {"lastRun": {"error": error}})


class ReportedFailure(OnHost):
    def sent(self, body):
        with mock.patch.object(failures, "SECRET_ENV", paths.SECRET_ENV):
            return failures.without_secrets(body, paths.CURRENT + "/release.json")

    def test_leaves_the_worker_without_its_secrets(self):
        body = json.dumps({"work_id": COMMIT, "error": f"no {SECRET} in {COMMIT}"}).encode()
        expected = {"work_id": COMMIT, "error": f"no [secret] in {COMMIT}"}
        self.assertEqual(json.loads(self.sent(body)), expected)

    def test_has_no_secret_of_the_plain_variables_here_or_in_a_quote(self):
        secrets = {"BOARD_TOKEN": "cobalt-heron", "DB_PWD": "pewter-canyon", "MAIL_PW": "amber"}
        plain = {"BOARD": "hexagon", "REQUIRE_AUTH": "true", "PWD": "/usr"}
        variables = {**secrets, **plain, "DB_URL": "postgres://me:velvet-anchor@db/games"}
        launch = {"environment": variables, "workingDirectory": "/nowhere"}
        self.write(paths.CURRENT + "/release.json", json.dumps({"launch": launch}))
        error = " ".join([*secrets.values(), "velvet-anchor", *plain.values()])
        expected = "[secret] [secret] [secret] [secret] hexagon true /usr"
        with self.subTest("forwarder"):
            sent = self.sent(json.dumps({"error": error}).encode())
            self.assertEqual(json.loads(sent), {"error": expected})
        with self.subTest("agent"):
            self.assertEqual(job_error.shorten(error), expected)

    def test_is_otherwise_unchanged(self):
        for body in (
            b'{"error":"no board"}',
            b'{"error": null}',
            b'{"error": [1]}',
            b"[]",
            b"\xff",
        ):
            self.assertEqual(self.sent(body), body)
