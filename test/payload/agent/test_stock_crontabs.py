"""The distribution's own cron jobs are on every host, so a probe must not read their scripts."""

import unittest
from unittest import mock

import private  # noqa: F401

from agent.takeover import commands, old_lines

# These are the commands of /etc/crontab and /etc/cron.d/e2scrub_all in Debian and Ubuntu.
STOCK = [
    "cd / && run-parts --report /etc/cron.hourly",
    "test -x /usr/sbin/anacron || { cd / && run-parts --report /etc/cron.daily; }",
    "test -e /run/systemd/system || SERVICE_MODE=1 /sbin/e2scrub_all -A -r",
    "test -e /run/systemd/system || /usr/lib/x86_64-linux-gnu/e2fsprogs/e2scrub_all_cron",
]


class StockCrontabs(unittest.TestCase):
    @mock.patch("os.path.isfile", lambda path: path.startswith(("/sbin/", "/usr/lib/", "/srv/")))
    @mock.patch("os.path.getsize", lambda _: 1)
    @mock.patch("os.access", lambda *_: True)
    def test_only_the_teams_script_is_read(self):
        text = "".join(f"10 3 * * * root {line}\n" for line in [*STOCK, "/srv/keep-alive"])
        with mock.patch.object(commands.files, "text_of", return_value="") as read:
            old_lines.managers("cron", "/etc/cron.d/jobs", text)
        self.assertEqual(read.call_args_list, [mock.call("/srv/keep-alive")])
