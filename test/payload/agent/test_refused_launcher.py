"""A rollback stores its release although the agent's own launcher does not work."""

import pathlib
import tempfile
import unittest
from unittest import mock

import private  # noqa: F401

from agent.dry_start import starters, trial
from agent.release import release


class RefusedLauncher(unittest.TestCase):
    def test_leaves_the_working_one_to_the_previous_release(self):
        with tempfile.TemporaryDirectory() as folder:
            in_use, previous = pathlib.Path(folder, "run"), pathlib.Path(folder, "previous")
            in_use.write_text("the launcher in use")
            previous.mkdir()
            refuse = mock.Mock(side_effect=trial.Refused("run", "it crashes"))
            with mock.patch.multiple(starters, LAUNCHER=str(in_use), check_launcher=refuse):
                with mock.patch.multiple(release, RELEASES=folder, intact=lambda _: True):
                    with mock.patch("os.fchown"), mock.patch("os.chown"):
                        release.store("previous", {})
            self.assertEqual((previous / "run").read_text(), "the launcher in use")
