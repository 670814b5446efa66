"""
Handles units that depend on an old unit of the daemon. Their dependencies cannot be removed, so a
takeover makes the old unit do nothing: they go on running, and starting them starts no second
daemon.
"""

from __future__ import annotations

from agent.paths import MARK
from agent.system import files
from agent.system.shell import must, run

# These are the reverse of Requires=, PartOf=, Wants= and Upholds=.
LOOSE = ("RequiredBy", "ConsistsOf", "WantedBy", "UpheldBy")
# These are the reverse of BindsTo= and Requisite=: these run only while the old unit is active.
BOUND = ("BoundBy", "RequisiteOf")
PROPERTIES = ",".join((*LOOSE, *BOUND, "MainPID"))
# This option stops or starts one unit, and no other with it.
ALONE = "--job-mode=ignore-dependencies"
IDLE = f"""\
# {MARK}: ringrift-p2p-node runs the daemon. This unit stays for others that depend on it.
[Service]
Type=oneshot
Restart=no
WatchdogSec=0
KillMode=control-group
TimeoutStopSec=20
WorkingDirectory=/
PIDFile=
EnvironmentFile=
ExecCondition=
ExecStartPre=
ExecStart=
ExecStart=/bin/true
ExecStartPost=
ExecReload=
ExecStop=
ExecStopPost=
"""


def drop_in(unit: str) -> str:
    return f"/etc/systemd/system/{unit}.d/zz-ringrift-p2p-takeover.conf"


def named(properties: dict[str, str], keys: tuple[str, ...] = LOOSE + BOUND) -> set[str]:
    """Returns the dependent units in `systemctl show`, except targets, which only group units."""
    names = {name for key in keys for name in properties.get(key, "").split()}
    return {name for name in names if not name.endswith(".target")}


def is_idle(unit: str, properties: dict[str, str]) -> bool:
    return properties.get("MainPID") == "0" and files.text_of(drop_in(unit)).startswith(IDLE)


def disable(unit: str) -> None:
    """Disables and stops an old unit; units that depend on it keep their processes."""
    lines = must(["systemctl", "show", "-p", PROPERTIES, unit]).splitlines()
    is_bound = bool(named(dict(line.split("=", 1) for line in lines if "=" in line), BOUND))
    if unit.endswith(".service"):
        files.put(drop_in(unit), IDLE + f"RemainAfterExit={'yes' if is_bound else 'no'}\n")
    # This also loads the drop-in.
    must(["systemctl", "disable", unit], timeout=120)
    must(["systemctl", ALONE, "restart" if is_bound else "stop", unit], timeout=120)


def restore(unit: str, was_enabled: bool, was_active: bool) -> None:
    files.put_back(drop_in(unit))
    run(["systemctl", "daemon-reload"])
    if was_enabled:
        run(["systemctl", "enable", unit])
    if was_active:
        # An idle unit may be active, so that a start would do nothing.
        run(["systemctl", ALONE, "restart", "--no-block", unit])
        run(["systemctl", "start", "--no-block", unit])
