"""
Decides what a range of torch and NumPy means on this host, and whether torch fits its disk.
Left to itself, pip takes the newest torch, and replaces an image's NumPy for a newer SciPy.
"""

from __future__ import annotations

import os
import re

from agent.journal import Held
from agent.paths import BASE
from agent.python import distributions, downloads, requirements
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Optional, Tuple

    # The oldest version, and the first one that is too new.
    Range = Tuple[Tuple[int, ...], Optional[Tuple[int, ...]]]

RANGE = re.compile(r"\w+ *>= *([\d.]+)(?: *, *< *([\d.]+))?")
# Later builds use CUDA 13, which needs driver 580. Only those exist for Python 3.15, and only
# those have CUDA on aarch64.
FIRST_FOR_CUDA_13 = (2, 11)
FOR_CUDA_12 = (
    "torch<{}.{}".format(*FIRST_FOR_CUDA_13)
    + '; sys_platform == "linux" and platform_machine == "x86_64" and python_version < "3.15"'
)
# The downloads, the copy of them that a retry uses, and the installed files exist at the same time.
NEEDED_BYTES = 17 * 10**9
# From this use of their disk, the daemon deletes these games (components/ringrift/cleanUp.ts).
CLEAN_UP_PERCENT = 88
CLEANED_UP = ("data/selfplay/*", "data/games/synced/*", "data/games/*selfplay*.db")


def range_of(lines: list[str], name: str) -> Range | None:
    """Returns a package's range, if the requirements say nothing else about it."""
    own = [one for one in lines if distributions.name_of(requirements.unconstrained(one)) == name]
    found = RANGE.fullmatch(own[0]) if len(own) == 1 else None
    if not found:
        return None
    return distributions.numbers(found[1]), distributions.numbers(found[2]) if found[2] else None


def keeps(name: str, lines: list[str], versions: Mapping[str, str | None]) -> bool:
    """Tells whether the installed version of a package lies in its range."""
    allowed, version = range_of(lines, name), versions.get(name)
    if not allowed or not version:
        return False
    (oldest, too_new), installed = allowed, distributions.numbers(version)
    return installed >= oldest and (too_new is None or installed < too_new)


def is_due(lines: list[str], versions: Mapping[str, str | None]) -> bool:
    """Tells whether pip is going to choose a torch. Options may lead to a build of any kind."""
    has_options = any(one.startswith(("--", "-i", "-f")) for one in lines)
    has_range = range_of(lines, "torch") is not None
    return has_range and not has_options and not keeps("torch", lines, versions)


def constraints(lines: list[str], versions: Mapping[str, str | None]) -> list[str]:
    """Returns what pip has to observe besides `lines`. `versions` are the installed ones."""
    allowed = range_of(lines, "torch")
    if allowed and is_due(lines, versions):
        return [FOR_CUDA_12] if allowed[0] < FIRST_FOR_CUDA_13 else []
    is_pair = keeps("torch", lines, versions) and keeps("numpy", lines, versions)
    return [f"numpy=={versions['numpy']}"] if is_pair else []


def shares_disk_with_games(ai_service: str) -> bool:
    games = (path for one in CLEANED_UP for path in files.matching(f"{ai_service}/{one}"))
    return any(os.lstat(path).st_dev == os.stat(BASE).st_dev for path in games)


def hold_without_room(ai_service: str) -> None:
    """Raises Held unless the disk has room. What an earlier run has downloaded counts as done."""
    disk = os.statvfs(BASE)
    free = disk.f_bavail * disk.f_frsize
    kept = sum(map(os.path.getsize, files.matching(downloads.FOLDER + "/*.whl")))
    needed, why = NEEDED_BYTES - kept, ""
    if shares_disk_with_games(ai_service):
        needed += disk.f_blocks * disk.f_frsize * (100 - CLEAN_UP_PERCENT) // 100
        why = f", because the daemon deletes games from {CLEAN_UP_PERCENT} % of that disk"
    if free < needed:
        raise Held(
            f"installing torch needs {needed / 1e9:.1f} GB in {BASE}{why}, and "
            f"{free / 1e9:.1f} GB are free; make room there, or name a Python with torch "
            "in venv_activate"
        )
