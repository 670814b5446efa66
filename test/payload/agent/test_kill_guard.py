"""The kill guard in a real venv, against a daemon that imports its killers as RingRift's does."""

import os
import pathlib
import shutil
import subprocess
import time

from private import needs_root
from test_data_guard import make_venv
from test_takeover import InFolder

from agent import paths
from agent.guards import guards

DAEMON = """import asyncio
from scripts.p2p.managers.recovery_manager import RecoveryManager
async def lead():
    from app.coordination.p2p_auto_deployer import P2PAutoDeployer
    await asyncio.create_task(P2PAutoDeployer().run_daemon())
    await RecoveryManager().check_node_recovery()
    await RecoveryManager().probe()
asyncio.run(lead())
"""
DEPLOYER = "class P2PAutoDeployer:\n    async def run_daemon(self): print('kills')\n"
RECOVERY = """class RecoveryManager:
    async def check_node_recovery(self): print('restarts')
    async def probe(self): print('probes')
"""
UNGUARDED = "kills restarts probes"


@needs_root
class KillGuard(InFolder):
    def setUp(self):
        super().setUp()
        self.switch = pathlib.Path(paths.BASE, "kill-guard")
        self.addCleanup(self.switch.unlink, missing_ok=True)
        self.addCleanup(shutil.rmtree, paths.VENV)
        self.write("app/coordination/p2p_auto_deployer.py", DEPLOYER)
        self.write("scripts/p2p/managers/recovery_manager.py", RECOVERY)
        make_venv(paths.VENV)

    def output(self, script="p2p_orchestrator.py", text=DAEMON):
        command = [paths.PYTHON, "-B", self.write("scripts/" + script, text)]
        env = {**os.environ, "PYTHONPATH": str(self.top)}
        said = subprocess.check_output(command, env=env, stderr=subprocess.STDOUT, text=True)
        return " ".join(said.split())

    def test_it_stops_both_killers_quietly_and_not_in_other_scripts(self):
        self.assertEqual(self.output(), UNGUARDED)
        guards.kill_guard.converge()
        self.assertEqual(self.output(), "probes")
        self.assertEqual(self.output("batch_deploy_p2p.py"), UNGUARDED)

    def check_stopped_in_loop(self, module, owner, method):
        text = f"class {owner}:\n async def {method}(_): print('kills')"
        self.write(f"app/coordination/{module.replace('.', '/')}.py", text)
        loop = (
            f"import asyncio, app.coordination.{module} as m\nasyncio.run(m.{owner}().{method}())"
        )
        self.assertEqual(self.output("master_loop.py", loop), "kills")
        guards.kill_guard.converge()
        self.assertEqual(self.output("master_loop.py", loop), "")

    def test_it_stops_the_training_loop_s_deployer(self):
        self.check_stopped_in_loop(
            "unified_node_health_daemon", "UnifiedNodeHealthDaemon", "_run_p2p_deploy"
        )

    def test_it_stops_the_recovery_engine(self):
        self.check_stopped_in_loop(
            "availability.recovery_engine", "RecoveryEngine", "_attempt_recovery"
        )

    def test_only_its_switch_turns_it_off(self):
        guards.kill_guard.converge()
        for text, said in (("# off\non\n", "probes"), ("", "probes"), ("#\noff\n", UNGUARDED)):
            self.switch.write_text(text)
            self.assertEqual(self.output(), said)

    def test_a_daemon_whose_code_has_changed_starts_with_a_warning(self):
        guards.kill_guard.converge()
        self.write("app/coordination/p2p_auto_deployer.py", "")
        said = self.output(text="import app.coordination.p2p_auto_deployer")
        self.assertEqual(said, "p2p-fleet: the kill guard finds no P2PAutoDeployer.run_daemon")

    def test_a_probe_knows_that_an_earlier_daemon_has_not_loaded_it(self):
        self.assertEqual(guards.kill_guard_fact(time.time()), "missing")
        guards.kill_guard.converge()
        self.assertEqual(guards.kill_guard_fact(time.time() - 600), "inactive")
        self.assertEqual(guards.kill_guard_fact(time.time()), "active")

    def test_an_upgrade_leaves_a_running_daemon_guarded(self):
        guards.kill_guard.converge()
        module, loader = sorted(
            pathlib.Path(paths.VENV).glob("lib/*/*/*kill_guard.p*"), reverse=True
        )
        module.write_text("def protect(switch): 'an earlier version'")
        os.utime(loader, (0, 1000))
        self.assertEqual(guards.kill_guard_fact(2000), "outdated")
        guards.kill_guard.converge()
        self.assertEqual(guards.kill_guard_fact(2000), "active")
