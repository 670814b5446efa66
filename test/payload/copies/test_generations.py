"""How much of its disk a chosen standby gives to the generations of the databases."""

import os
import time
from unittest import mock

from folder_fleet import PERCENT, QUEUE, RATINGS, FolderSource, InFleet

from copies.standby_job import StandbyJob


class Generations(InFleet):
    def after_twelve_hours(self, percent):
        """Returns the number of generations. Each takes one point of the disk."""
        self.h1.add(RATINGS, range(3))
        self.h1.add(QUEUE, [0], PERCENT)
        self.h2.fill(percent)
        rules = self.h2.rules._replace(host="h2", is_chosen=True, generations=24)
        for hour in range(12):
            self.h1.add(QUEUE, [hour])
            with mock.patch("time.gmtime", return_value=time.gmtime(3600 * hour)):
                job = StandbyJob(self.h2.host, rules, FolderSource(self, self.h2.host, "h1"))
                job.run(float("inf"))
            self.assertEqual(job.failures, {})
        return len(os.listdir(self.h2.service / "data/standby/generations"))

    def test_they_do_not_take_the_disk_to_the_daemon_s_clean_up(self):
        self.assertEqual(self.after_twelve_hours(80), 4)
        self.assertLess(self.h2.used(), 86 * PERCENT)

    def test_two_are_kept_above_the_cap(self):
        self.assertEqual(self.after_twelve_hours(90), 2)

    def test_all_are_kept_below_it(self):
        self.assertEqual(self.after_twelve_hours(60), 12)
