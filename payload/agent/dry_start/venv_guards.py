"""
Smoke-tests a guard: a module that a .pth file loads into RingRift's scripts, to stop them from
deleting data or killing other daemons. It must take effect without breaking the script.
"""

from __future__ import annotations

from agent.dry_start.trial import PASSED, Trial, daemon_user
from agent.paths import PYTHON

DEPLOYER = "class P2PAutoDeployer:\n    async def run_daemon(self):\n        return 'kills'\n"
# The script's name is faked in sys.argv, because RingRift kills processes by their command line.
LOAD = """\
import os, site, sys
os.chdir(os.path.dirname(__file__))
sys.argv = ["scripts/{script}"]
site.addsitedir(os.getcwd())
from app.coordination.p2p_auto_deployer import P2PAutoDeployer
"""
# Neither folder exists, so nothing can be removed.
KEEPS_DATA = """\
import shutil
shutil.rmtree("logs", ignore_errors=True)
try:
    shutil.rmtree("data")
except OSError as error:
    assert isinstance(error, PermissionError), "the clean-up could remove the data"
"""
KILLS_NOTHING = """\
import asyncio
assert not asyncio.run(P2PAutoDeployer().run_daemon()), "the leader could kill other daemons"
"""
BINDS = """\
import socket, p2p_fleet_port_guard
p2p_fleet_port_guard.bind_to_loopback("127.0.0.1", 8770)
with socket.socket() as server:
    server.bind(("0.0.0.0", 0))
    assert server.getsockname()[0] == "127.0.0.1", "strangers could reach the daemon"
"""
KEEPS_LOOP = """\
import asyncio
assert asyncio.BaseEventLoop.run_forever.__module__ == "p2p_fleet_observer", "nothing is observed"
assert asyncio.run(asyncio.sleep(0, True)), "the event loop does not work"
"""
# Maps (guard, script) to code that asserts the guard's effect. Other pairs only have to load.
EFFECTS = {
    ("p2p_fleet_data_guard", "disk_monitor.py"): KEEPS_DATA,
    ("p2p_fleet_kill_guard", "p2p_orchestrator.py"): KILLS_NOTHING,
    ("p2p_fleet_port_guard", "p2p_orchestrator.py"): BINDS,
    ("p2p_fleet_observer", "p2p_orchestrator.py"): KEEPS_LOOP,
}


def check(module: str, source: str, loader: str) -> None:
    """Raises Refused unless the module and its .pth file work together."""
    user = daemon_user()
    if user is None:
        return
    with Trial(f"{module}.py with {module}.pth", user) as trial:
        trial.write(module + ".py", source)
        trial.write(module + ".pth", loader)
        trial.write("switch", "on\n")
        trial.write("app/coordination/p2p_auto_deployer.py", DEPLOYER)
        for script in ("p2p_orchestrator.py", "disk_monitor.py"):
            text = LOAD.format(script=script) + EFFECTS.get((module, script), "")
            # -S skips the installed guard, which could mask a new guard that does nothing.
            command = [PYTHON, "-ISB", trial.write("load.py", f"{text}print({PASSED!r})\n")]
            trial.run(command, [PYTHON, "-ISBc", ""])
