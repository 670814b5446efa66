"""
Managed by p2p-fleet: keeps RingRift's leader from killing other hosts' daemons over SSH.

Its deployer replaces every daemon that calls itself unhealthy, and its recovery restarts the unit
of a peer that is slow to answer. The training loop runs the same deployer. None of them has a
switch. The .pth file of the same name loads this module into the daemon and the loop only, so the
team's other scripts can still deploy.
"""

from __future__ import annotations

import sys
from importlib.machinery import ModuleSpec, PathFinder

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import ModuleType
    from typing import Sequence

# This maps a module to the class and the coroutine in it that must do nothing.
KILLERS = {
    # If only its kill failed, this engine would go on to reboot and then to destroy the machine.
    "app.coordination.availability.recovery_engine": ("RecoveryEngine", "_attempt_recovery"),
    "app.coordination.p2p_auto_deployer": ("P2PAutoDeployer", "run_daemon"),
    "app.coordination.unified_node_health_daemon": ("UnifiedNodeHealthDaemon", "_run_p2p_deploy"),
    "scripts.p2p.managers.recovery_manager": ("RecoveryManager", "check_node_recovery"),
}


async def do_nothing(*_arguments: object, **_options: object) -> None:
    """Returns at once. The daemon would log an error and try again if its import failed instead."""


class Finder:
    """Finds the modules of `KILLERS` as usual, and changes each in memory once it has loaded."""

    @staticmethod
    def find_spec(
        name: str, path: Sequence[str] | None = None, _target: ModuleType | None = None
    ) -> ModuleSpec | None:
        spec = PathFinder.find_spec(name, path) if name in KILLERS else None
        if spec is None or spec.loader is None:
            return None
        load, (owner, method) = spec.loader.exec_module, KILLERS[name]

        def load_and_disarm(module: ModuleType) -> None:
            load(module)
            if hasattr(getattr(module, owner, None), method):
                setattr(getattr(module, owner), method, do_nothing)
            else:
                print(f"p2p-fleet: the kill guard finds no {owner}.{method}", file=sys.stderr)

        vars(spec.loader)["exec_module"] = load_and_disarm
        return spec


def is_off(switch: str) -> bool:
    try:
        with open(switch, "rb") as stream:
            return b"off" in stream.read().splitlines()
    except OSError:
        return False


def protect(switch: str) -> None:
    """Guards this process, unless the file `switch` has the line `off`."""
    if not is_off(switch):
        sys.meta_path.insert(0, Finder)
