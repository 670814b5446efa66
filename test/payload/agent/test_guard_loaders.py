"""The guards' .pth files on the Python that runs the tests. Their import lines are deprecated."""

import pathlib
import subprocess
import sys
import tempfile
import unittest

from private import ROOT

# isort: split
from agent.guards import guards

SCRIPT = "getattr(sys, 'argv', [''])[0].rpartition('/')[2]"
IN_DAEMON = (
    f"import sys; ({SCRIPT} in ('p2p_orchestrator.py', 'master_loop.py')"
    " or 'scripts.master_loop' in getattr(sys, 'orig_argv', ())) and "
)
# Hosts have these texts.
RELEASED = {
    "data_guard": f"import sys; {SCRIPT} == 'disk_monitor.py' and "
    "__import__('p2p_fleet_data_guard').protect(sys.argv[0])\n",
    "kill_guard": IN_DAEMON
    + "__import__('p2p_fleet_kill_guard').protect('/opt/ringrift-p2p/kill-guard')\n",
}


class Loaders(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.venv = pathlib.Path(folder.name)
        subprocess.run([sys.executable, "-m", "venv", "--without-pip", self.venv], check=True)
        for guard in guards.ALL:
            for path, data in guard.wanted_files(folder.name).items():
                pathlib.Path(path).write_bytes(data)

    def loaded_in(self, script):
        text = "import sys; print(*sorted(m[10:] for m in sys.modules if m[:10] == 'p2p_fleet_'))"
        (self.venv / script).write_text(text)
        command = [self.venv / "bin/python", "-B", "-W", "error", self.venv / script]
        return subprocess.check_output(command, stderr=subprocess.STDOUT, text=True).strip()

    def test_each_loads_in_its_scripts_alone_and_without_a_warning(self):
        self.assertEqual(self.loaded_in("p2p_orchestrator.py"), "kill_guard observer port_guard")
        self.assertEqual(self.loaded_in("disk_monitor.py"), "data_guard")
        self.assertEqual(self.loaded_in("train.py"), "")

    def test_their_text_stays_as_it_was_released(self):
        for name, text in RELEASED.items():
            (path,) = self.venv.glob(f"lib/*/site-packages/p2p_fleet_{name}.pth")
            self.assertEqual(path.read_text().replace(ROOT, ""), text)
