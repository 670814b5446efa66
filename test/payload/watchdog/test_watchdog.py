"""The watchdog's arithmetic, for states that a test cannot put a real process in."""

import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[3] / "payload"))

from watchdog.evidence import Thread, usable_seconds

ASLEEP = Thread("S", 5, 1)


class UsableSeconds(unittest.TestCase):
    def usable(self, before, after):
        return usable_seconds(dict(enumerate(before)), dict(enumerate(after)), 10)

    def test_a_throttled_thread_counts_only_its_cpu_time(self):
        self.assertEqual(self.usable([Thread("R", 5, 1)], [Thread("R", 6, 1)]), 1)

    def test_a_thread_that_never_got_a_cpu_counts_nothing(self):
        self.assertEqual(self.usable([Thread("R", 5, 1)], [Thread("R", 5, 1)]), 0)

    def test_a_starved_thread_may_hold_the_lock_that_the_main_thread_waits_for(self):
        self.assertEqual(self.usable([ASLEEP, ASLEEP], [ASLEEP, Thread("S", 6, 9)]), 2)

    def test_paging_is_slow_and_a_dead_disk_is_a_hang(self):
        self.assertEqual(self.usable([Thread("D", 5, 1)], [Thread("D", 5.5, 1)]), 0.5)
        self.assertEqual(self.usable([Thread("D", 5, 1)], [Thread("D", 5, 1)]), 10)

    def test_a_new_thread_is_ignored(self):
        self.assertEqual(self.usable([ASLEEP], [ASLEEP, Thread("R", 0, 9)]), 10)


if __name__ == "__main__":
    unittest.main()
