import os
import tempfile
import unittest
from unittest import mock

import private  # noqa: F401

# isort: split
from agent.release import switch_journal


class Closing(unittest.TestCase):
    def test_a_launcher_that_makes_the_lock_file_again_does_not_fail_it(self):
        with tempfile.TemporaryDirectory() as top:
            folder = top + "/switch"
            os.mkdir(folder)
            starts, remove_folder = [folder + "/trial"], os.rmdir

            def remove_after_start(*arguments, **options):
                if starts:
                    os.close(os.open(starts.pop(), os.O_CREAT))
                remove_folder(*arguments, **options)

            paths = {"SWITCH": folder, "SWITCH_JOURNAL": folder + "/journal.json"}
            rmdir = mock.patch.object(os, "rmdir", remove_after_start)
            with mock.patch.multiple(switch_journal, **paths), rmdir:
                switch_journal.close()
            self.assertEqual((starts, os.listdir(top)), ([], []))
