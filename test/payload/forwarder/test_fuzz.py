"""A short run of fuzz.py. Another seed, or a longer run: see there."""
import os, sys, unittest

sys.dont_write_bytecode = True

from fuzz import fuzz


class BadHttp(unittest.TestCase):
    @unittest.skipUnless(os.uname().sysname == "Linux", "needs Linux")
    def test_confuses_neither_an_origin_nor_a_client(self):
        findings, counts = fuzz("paths", 25)
        self.assertEqual(findings, [])
        # Checks that the run was effective: valid requests were answered, invalid ones were refused.
        self.assertGreater(counts["200"], 20)
        self.assertGreater(counts["400"], 20)
        self.assertGreater(counts["arrived"], 50)
