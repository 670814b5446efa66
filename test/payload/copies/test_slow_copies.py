"""When the copier waits and when it gives up, and what passes between it and rsync."""

import os
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import test_copies  # noqa: F401

from copies import copier, copy_commands, copy_source
from copies.copy_rules import CopyError
from forwarder.transfers.rsync_command import Denied
from forwarder.transfers.rsync_opening import rules_end


class Progress(unittest.TestCase):
    def wait(self, writes):
        """Waits, on a simulated clock, for an rsync that writes these bytes between two polls."""
        left, clock = list(writes), [0]
        with tempfile.TemporaryDirectory() as folder, open(folder + "/.part", "wb", 0) as part:

            def wait(seconds):
                if not left:
                    return 0
                clock[0] += seconds
                part.write(left.pop(0))
                raise subprocess.TimeoutExpired("rsync", seconds)

            with mock.patch.object(copy_source, "time", mock.Mock(monotonic=lambda: clock[0])):
                return copy_source.wait_while_progressing(mock.Mock(pid=0, wait=wait), folder, 600)

    def test_keeps_a_copy_however_slow_it_is(self):
        self.assertEqual(self.wait(([b"x"] + [b""] * 15) * 50), 0)

    def test_is_needed(self):
        with self.assertRaisesRegex(CopyError, "no progress for 600 s"):
            self.wait([b"x"] + [b""] * 25)


class Options(unittest.TestCase):
    def test_blocks_are_limited_once_rsync_would_choose_larger_ones(self):
        for size, is_limited in ((1 << 30, False), (1_100_000_000, True)):
            with tempfile.NamedTemporaryFile() as basis:
                os.truncate(basis.name, size)
                source = mock.Mock()
                copy_source.Source.fetch(source, mock.Mock(is_database=True), size, basis.name)
            self.assertEqual("--block-size=32768" in source._rsync.call_args[0][2], is_limited)

    def test_only_whole_rules_that_read_no_file_pass(self):
        def listed(rule):
            return len(rule).to_bytes(4, "little") + rule + bytes(4)

        data = listed(b"-p .partial/")
        self.assertTrue(rules_end(data))
        self.assertFalse(any(rules_end(data[:end]) for end in range(len(data))))
        for rule in (b"-C ", b"-pC x", b":p file", b". file", b"merge file"):
            self.assertRaises(Denied, rules_end, listed(rule))


class Start(unittest.TestCase):
    def test_comes_after_the_mounts(self):
        reasons = ["/data is not mounted", None]
        schedule = mock.Mock(side_effect=lambda host: sys.exit(len(reasons)))
        start = mock.patch.multiple(copier, Host=mock.Mock(), signal=mock.Mock())
        others = mock.patch.multiple(copy_commands, Schedule=schedule, start_upkeep=mock.Mock())
        mounts = mock.patch.object(copy_commands.mounts, "why_wait", lambda service: reasons.pop(0))
        with start, others, mounts, self.assertRaises(SystemExit) as started:
            copier.main(["run"])
        self.assertEqual(started.exception.code, 0)
