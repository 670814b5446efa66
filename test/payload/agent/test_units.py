"""New texts of a systemd unit and of a launchd job, which are to replace the shipped ones."""

import pathlib
import shutil
import unittest

from private import PAYLOAD
from test_takeover import InFolder

from agent.dry_start.trial import Refused
from agent.services import units
from agent.services.services import Launchd, Systemd


class Units(InFolder):
    def check(self, service, template, old, new, program="/bin/sh"):
        text = pathlib.Path(PAYLOAD, "../components/host/templates", template).read_text()
        text = text.replace("@USER@", "root").replace("@STOP_SECONDS@", "20")
        text = text.replace("/opt/ringrift-p2p/current/run", program)
        service.path = str(self.write(template, text))
        self.assertIn(old, text)
        units.check(service, text.replace(old, new), program, "root")

    def test_a_text_that_would_not_start_the_daemon_is_refused_by_name(self):
        for service, template, old, new in (
            (Systemd(), "unit.service", "[Install]", "[Instal]"),
            (Systemd(), "unit.service", "/bin/sh", "/bin/true"),
            (Launchd(), "job.plist", "RunAtLoad", "RunAtload"),
            (Launchd(), "job.plist", "</array>", ""),
        ):
            with self.subTest(old), self.assertRaisesRegex(Refused, template):
                self.check(service, template, old, new)

    def test_sound_changes_pass_also_with_an_unknown_key_or_a_missing_program(self):
        self.check(Launchd(), "job.plist", ">20<", ">30<")
        self.check(Systemd(), "unit.service", "OOMPolicy", "MemoryMax=1G\nOfLaterSystemd")
        self.check(Systemd(), "unit.service", "Sec=20", "Sec=30", "/nonexistent")

    @unittest.skipUnless(shutil.which("systemd-analyze"), "needs systemd")
    def test_a_unit_that_systemd_would_not_load_is_refused(self):
        with self.assertRaisesRegex(Refused, "unit.service"):
            self.check(Systemd(), "unit.service", "Type=exec", "Type=oneshot")
