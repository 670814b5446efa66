"""Finding, attributing and quoting the errors in the daemon's log."""

import json
import os
import pwd
import tempfile
import traceback
import unittest
from pathlib import Path
from unittest import mock

import private  # noqa: F401

# isort: split
from agent.canary import command
from agent.journal import Failed
from agent.logs import new_errors, output, python_errors
from agent.machine import inspection
from agent.system import redaction

MISTAKES = """
plan_copies
None.role
import os; os.nothing
int.nothing
from os import nothing
import app.utils.nothing
(lambda: (late, (late := 1)))()
import json; json.loads()
import os; os.makedirs("a", colour=1)
import os; os.getenv(1, 2, 3)
x = None; x()
x = None; x[0]
len(5)
1 + None
1 < None
a, b = [1]
a, b = None
{}[[]]
x = []; x["a"]
[][0]
1 / 0
import json; json.dumps({1})
compile("def", "worker.py", "exec")
"""


def found(text):
    return [(one.line, one.times) for one in python_errors.find([text]).values()]


class Finding(unittest.TestCase):
    def test_knows_the_words_of_this_interpreter(self):
        for source in MISTAKES.strip().splitlines():
            with self.subTest(source):
                with self.assertRaises(Exception) as raised:
                    exec(source, {})
                line = f"INFO sync skipped: {raised.exception}"
                self.assertEqual(found(line), [(line, 1)])

    def test_ignores_the_noise_of_good_code(self):
        noise = "ERROR Cannot connect to host h1\nWARNING TimeoutError: slow\nERROR job failed"
        self.assertEqual(found(noise), [])

    def test_counts_lines_with_different_ids_as_one_error(self):
        lines = [f"work {job}: cannot import name 'a' from 'b'" for job in ("1f3e", "beef", "x-7")]
        self.assertEqual(found("\n".join(lines)), [(lines[0], 3)])

    def test_tells_tracebacks_apart_by_their_place(self):
        def trace(function, value):
            scope = {}
            exec(compile(f"def {function}(): int({value!r})", "/a/jobs.py", "exec"), scope)
            try:
                return scope[function]()
            except ValueError:
                return traceback.format_exc()

        errors = found(trace("pull", "a") + trace("pull", "b") + trace("push", "a"))
        places = [(line.partition("(in ")[2], times) for line, times in errors]
        self.assertEqual(places, [("pull of jobs.py)", 2), ("push of jobs.py)", 1)])


class Attribution(unittest.TestCase):
    def origins(self, *logs):
        """Each log has the errors of one release, as letters. The releases are numbered from 1."""
        record, known = None, []
        for number, errors in enumerate(logs, 1):
            known = [str(number), *known][:10]
            record = new_errors.updated(record, list(errors), known)
        return {key: record["errors"][key]["broughtBy"] for key in logs[-1]}

    def test_keeps_the_release_that_brought_an_error(self):
        self.assertEqual(self.origins("a", "ab", "abc"), {"a": None, "b": "2", "c": "3"})

    def test_a_fixed_error_is_new_again_but_a_rare_old_one_is_not(self):
        self.assertEqual(self.origins("a", "b", "", "ab"), {"a": None, "b": "4"})

    def test_the_error_of_every_second_start_is_not_new(self):
        line = "load failed: 'P2POrchestrator' object has no attribute 'health_metrics_manager'"
        self.assertEqual(list(self.origins("", python_errors.find([line])).values()), [None])

    def test_an_error_ages_with_the_history(self):
        self.assertEqual(self.origins("", *"b" * 11), {"b": None})

    def test_an_error_that_was_gone_for_ten_releases_is_new_again(self):
        self.assertEqual(self.origins("", *"b" * 12, *[""] * 9, "b"), {"b": None})
        self.assertEqual(self.origins("", *"b" * 12, *[""] * 10, "b"), {"b": "24"})

    def test_failed_deployments_are_no_releases(self):
        record = new_errors.updated(None, ["a"], ["0"])
        for number in range(1, 11):
            self.assertIn("a", record["errors"])
            # Each attempt records the running release again, and pushes others out of the history.
            for _ in range(9):
                record = new_errors.updated(record, [], [str(number)])
        self.assertNotIn("a", record["errors"])

    def test_an_earlier_versions_record_ages_by_the_history(self):
        errors = {key: {"broughtBy": None, "seenIn": key} for key in ("3", "15")}
        stored = json.dumps({"first": "1", "errors": errors})
        with mock.patch("agent.system.files.text_of", return_value=stored):
            record = new_errors.updated(new_errors.load(), [], list(map(str, range(20, 10, -1))))
        self.assertEqual(list(record["errors"]), ["15"])


class InFolder(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        (self.folder / ".env.local").write_text("VAST_API_KEY=from-the-file\n")
        secrets = self.folder / "secret-env-1"
        secrets.write_text(json.dumps({"ANY": "planted value"}))
        self.patch("agent.release.daemon_env.SECRET_ENV", str(secrets))
        self.patch("agent.system.redaction.SECRET_ENV", str(secrets))
        self.release = {
            "user": pwd.getpwuid(os.geteuid()).pw_name,
            "launch": {"workingDirectory": folder.name, "environment": {"PATH": os.defpath}},
            "secrets": {str(secrets): ""},
        }

    def patch(self, name, value):
        patcher = mock.patch(name, value)
        patcher.start()
        self.addCleanup(patcher.stop)


class Reading(InFolder):
    def read(self, **texts):
        self.patch("agent.logs.output.DAEMON_LOG", str(self.folder / "log"))
        for name, text in texts.items():
            start = "p2p-fleet: starting as process 7"
            (self.folder / name.replace("_", ".")).write_text(text.replace("START", start))
        return output.read("own", 0)

    def test_leaves_out_earlier_starts_and_half_a_line(self):
        self.assertEqual(self.read(log="START\nold\nSTART\nnew\nhal"), ["new"])

    def test_takes_both_ends_of_a_long_rotated_log(self):
        filler = "nothing of interest\n" * 100_000
        head, tail = self.read(log_2=f"old\nSTART\nfirst\n{filler}", log=f"{filler}last\n")
        self.assertEqual((head[:5], tail[-4:]), ("first", "last"))
        self.assertLessEqual(len(head + tail), 1 << 20)


class Secrets(InFolder):
    def test_are_removed_whether_we_know_them_or_not(self):
        for text, secret in {
            "got planted value": "planted",
            "got from-the-file": "from-the",
            "redis://me:hunter2@h/0": "hunter2",
            "https://h/a?sig=abc": "abc",
            "Authorization: Bearer abcdefghij": "abc",
            "{'api_key': 'two words'}": "words",
            "Command '['x', '--password', 'hunter']' failed": "hunter",
            "https://hooks.slack.com/services/T/B/abc": "abc",
            "ghp_a1B2c3D4e5F6g7H8i9J0k1": "a1B2",
        }.items():
            self.assertNotIn(secret, redaction.redact(text, redaction.secrets_of(self.release)))

    def test_a_webhook_is_also_removed_without_its_host(self):
        for url, printed in {
            "https://hooks.slack.com/services/T0/B0/hush": "/services/T0/B0/hush",
            "https://chat.example.com:8443/hooks/hush/?sig=hush": "/hooks/hush/?sig=hush",
            "https://a.example.com/one,https://b.example.com/hush": "/hush",
            "https://chat.example.com/hush%7Eä": "/hush~%C3%A4",
            "https://chat.example.com/hooks/hush-hush-hush": "hush-hush-hush",
        }.items():
            self.release["launch"]["environment"]["CHAT_WEBHOOK_URL"] = url
            text = redaction.redact(f"url {printed} failed", redaction.secrets_of(self.release))
            self.assertRegex(text, r"^url (\[secret\][/?]*)+ failed$")

    def test_a_known_path_does_not_expose_the_secret_of_another_url(self):
        for path, text in {
            "/api": "https://api.example.com/a?sig=hush",
            "/token": "https://token:hush@example.com/a.git",
            "/hook": "https://hooks.slack.com/services/T0/B0/hush",
            "/webhook": "https://example.com/api/webhooks/1/hush",
            "/web": "https://example.com/api/webhooks/1/hush",
            "/secret": "GET /secret=hush",
        }.items():
            with self.subTest(path):
                self.assertNotIn("hush", redaction.redact(text, []))
                self.assertNotIn("hush", redaction.redact(text, ["https://example.org" + path]))

    def test_a_known_secret_does_not_expose_another_one(self):
        for known, text in {
            "password": "connect(password='hush')",
            "https": "https://hush@example.com/a.git",
            "slack": "https://hooks.slack.com/services/T0/B0/hush",
            "a1B2": "a1B2hushc3D4e5F6g7H8i9",
            "two words": "https://example.com/a?name=two words&sig=hush",
        }.items():
            with self.subTest(known):
                self.assertNotIn("hush", redaction.redact(text, [known]))

    def test_secrets_that_overlap_get_one_mask(self):
        text = redaction.redact("got one-two-three, twice", ["one-two", "two-three"])
        self.assertEqual(text, "got [secret], twice")

    def test_the_text_after_a_secret_stays(self):
        for text, expected in {
            "https://access-token:hush@example.com/a: 403": "https://[secret]@example.com/a: 403",
            'connect(password="hush").execute()': "connect(password=[secret]).execute()",
        }.items():
            for known in ([], ["hush"]):
                self.assertEqual(redaction.redact(text, known), expected)

    def test_an_error_stays_readable(self):
        for text in ("KeyError: 'board'", "cannot get token: name 'plan' is not defined"):
            self.assertEqual(redaction.redact(text, []), text)

    def test_a_long_line_is_cut_around_its_error(self):
        self.patch("agent.release.release.load", lambda _: self.release)
        line = "planted value " * 50 + "name 'plan' is not defined" + " more" * 50
        (error,) = python_errors.find([line]).values()
        text = new_errors.quote(error)["text"]
        self.assertRegex(text, r"^\.\.\. [][a-z ]{100}name 'plan' is not defined[a-z ]{95}\.\.\.$")
        self.assertNotIn("value", text)


class CanaryCommand(InFolder):
    def run_script(self, script, seconds=60):
        self.patch("agent.canary.command.say", lambda *_: None)
        command.run(["sh", "-c", script], seconds, self.release, os.getpid())

    def test_fails_with_its_last_words_and_no_secret(self):
        with self.assertRaisesRegex(Failed, r"^exit code 3: no game with \[secret\]$"):
            self.run_script('test -f .env.local && echo "no game with $ANY"; exit 3')

    def test_is_ended_with_its_children(self):
        with self.assertRaisesRegex(Failed, "did not end within 1 s"):
            self.run_script("sleep 100 & echo $! > pid; wait", 1)
        pid = int((self.folder / "pid").read_text())
        self.assertNotIn("sleep", inspection.argv_of(pid))

    def test_a_missing_program_is_named(self):
        with self.assertRaisesRegex(Failed, "no-such-check could not be started"):
            command.run(["no-such-check"], 1, self.release, os.getpid())
