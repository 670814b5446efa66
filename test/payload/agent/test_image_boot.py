"""A machine that joins by itself, while the boot script of its image runs."""

import runpy
import unittest
from unittest import mock

from private import PAYLOAD

from agent.machine import inspection

BOOT = ["/bin/bash", "/opt/instance-tools/bin/boot_default.sh"]


class ImageBoot(unittest.TestCase):
    def seconds_waited(self, argv, supervisord_after):
        wait = runpy.run_path(f"{PAYLOAD}/start/become.py")["wait_for_image"]
        with mock.patch("time.sleep") as sleep, mock.patch("sys.stdout"), mock.patch.multiple(
            inspection,
            processes=lambda: [(7, argv)],
            init=lambda: "supervisord" if sleep.call_count >= supervisord_after else "none",
        ):
            wait()
        return sleep.call_count

    def test_it_waits_for_the_supervisord_but_not_for_ever(self):
        self.assertEqual([self.seconds_waited(BOOT, after) for after in (40, 9999)], [40, 900])

    def test_another_image_is_not_waited_for(self):
        self.assertEqual(self.seconds_waited(["sshd"], 9999), 0)
