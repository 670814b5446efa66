"""Says what can still rent machines here. No run probes this machine, so its installer has to."""

from __future__ import annotations

import json
import sys
from typing import Any

from agent.release import provider_access
from agent.takeover import old_loops


def notes(release: dict[str, Any], own_loops: list[dict[str, Any]]) -> list[str]:
    found = [
        f"the training loop of {one['kind']} {one['id']} rents and destroys machines with any"
        " provider's command or key that it finds: only a loop in p2p:services runs without them"
        for one in own_loops
    ]
    launch = release["launch"]
    is_open = not provider_access.withholds(release)
    if is_open and provider_access.has_renting_key(launch["workingDirectory"]):
        found.append("this daemon can rent machines, because .env.local has LAMBDA_API_KEY")
    return found


def main() -> None:
    # macOS has no /proc, where the running loops are found.
    own_loops = old_loops.configured() if sys.platform == "darwin" else old_loops.find()
    for note in notes(json.load(sys.stdin), own_loops):
        print(f"note: {note} (docs/reference/daemon.md)")


if __name__ == "__main__":
    main()
