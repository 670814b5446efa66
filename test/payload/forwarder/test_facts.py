"""Which of the exporter's facts the forwarder passes on."""
import os
import sys
import tempfile
import unittest
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.abspath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "payload")))

from forwarder import admin


class Facts(unittest.TestCase):
    def test_are_passed_on_while_they_are_recent(self):
        with tempfile.TemporaryDirectory() as folder, mock.patch.object(admin, "FACTS", folder + "/metrics"):
            self.assertEqual(admin.fresh_facts(), b"")
            with open(admin.FACTS, "w") as stream:
                stream.write("p2p_drift 0\n")
            self.assertEqual(admin.fresh_facts(), b"p2p_drift 0\n")
            long_ago = os.stat(admin.FACTS).st_mtime - admin.FRESH - 1
            os.utime(admin.FACTS, (long_ago, long_ago))
            self.assertEqual(admin.fresh_facts(), b"")


if __name__ == "__main__":
    unittest.main()
