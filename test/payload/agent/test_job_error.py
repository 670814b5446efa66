"""What is shown of a failed job's error."""

import subprocess
import sys
import unittest

import private  # noqa: F401

from agent.facts import job_queue


def shown(error):
    return job_queue.items_in({"history": [{"error": error}]}, "history")[0]["error"]


def traceback_of(message):
    code = f"import json\ntry: json.loads('')\nfinally: raise OSError({message!r})"
    return subprocess.run([sys.executable, "-c", code], capture_output=True, text=True).stderr


class Errors(unittest.TestCase):
    def test_a_traceback_is_shown_from_its_last_exception(self):
        self.assertEqual(shown("rc=1: " + traceback_of("no\n room")), "OSError: no room")

    def test_a_long_text_keeps_both_ends(self):
        text = shown(traceback_of("out of memory " + "and so on " * 99 + "see the manual"))
        self.assertRegex(text, r"^OSError: out of memory .* \.\.\. .* see the manual$")
        self.assertLessEqual(len(text), 200)
        self.assertRegex(shown(traceback_of("no room").replace("\n", " ")), "OSError: no room$")

    def test_other_errors_stay_as_they_are(self):
        self.assertEqual(
            [shown(one) for one in ("cuda_oom:rc=1", None, "x" * 999)],
            ["cuda_oom:rc=1", "", "x" * 200],
        )
