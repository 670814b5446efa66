"""The folders that a supervisord's settings name, however they are written."""

import tempfile
import unittest
from pathlib import Path

from private import ROOT

# isort: split
from agent.services import supervisord_logs

MAIN = """[supervisord]
logfile = %(ENV_LOGS)s/main/supervisord.log ; a comment
childlogdir=/logs/children
environment=SITE="north",OTHER=1
[include]
files=conf.d/*.conf
"""
INCLUDED = """[program:web]
directory=/work
numprocs=2
numprocs_start=1
stdout_logfile=/logs/%(group_name)s/%(program_name)s-%(process_num)02d/out.log
stderr_logfile=%(ENV_UNSET)s/error.log
[group:site]
programs=other, web
[eventlistener:watch]
stdout_logfile=%(here)s/%(ENV_SITE)s/watch.log
"""


class NamedPaths(unittest.TestCase):
    def test_are_expanded_as_supervisord_does_and_leave_out_working_folders(self):
        top = Path(tempfile.mkdtemp(dir=ROOT))
        (top / "conf.d").mkdir()
        (top / "main").write_text(MAIN)
        (top / "conf.d/a.conf").write_text(INCLUDED)
        expected = [
            "/data/main/supervisord.log",
            "/logs/children/",
            "/logs/site/web-01/out.log",
            "/logs/site/web-02/out.log",
            f"{top}/conf.d/north/watch.log",
        ]
        self.assertEqual(supervisord_logs.named_paths(f"{top}/main", ["LOGS=/data"]), expected)
