"""
The daemon that the inventory's `preferred_leader` names leads even without the coordinator flag. A
new leader gets that inventory before its release, and hours may pass in between. So every start
hides the key from a daemon that lacks the flag, and puts it back for one that has it.
Example: the move to hub-2 waits for the data, and hub-2 reboots. Its daemon reads
`postponed_leader: hub-2`, which means nothing to it, and goes on following hub-1.
Rules: components/fleet/leader/README.md

The launcher contains this file, so it imports only the standard library.
"""

from __future__ import annotations

import os
import re
import sys

# Both keys have the same length, so the file changes in place, which works on a full disk.
PREFERRED_KEY, POSTPONED_KEY = b"preferred_leader", b"postponed_leader"
# This precedes a key's value in YAML or JSON, and may have an anchor.
BEFORE_VALUE = rb"""["']?\s*:\s*(&\S+\s+)?["']?"""


def align_preferred_leader(inventory: str, environment: dict[str, str], transfers: str) -> None:
    """Lets the inventory name this node only if it has the flag. `transfers` is their file."""
    # Only a stack that manages the inventory names the leader in a release, or has transfers.
    is_managed = "P2P_FLEET_LEADER" in environment or os.path.exists(transfers)
    node = environment.get("RINGRIFT_NODE_ID")
    if not (is_managed and node):
        return
    leads = environment.get("RINGRIFT_IS_COORDINATOR") == "true"
    wrong, right = (POSTPONED_KEY, PREFERRED_KEY) if leads else (PREFERRED_KEY, POSTPONED_KEY)
    try:
        with open(inventory, "rb") as stream:
            text = stream.read()
    except OSError:
        # The daemon cannot read its name there either.
        return
    for key in re.finditer(wrong + BEFORE_VALUE + re.escape(node.encode()) + rb"(?![\w.-])", text):
        try:
            with open(inventory, "r+b", buffering=0) as stream:
                stream.seek(key.start())
                stream.write(right)
        except OSError as error:
            # The flag is enough to lead.
            if not leads:
                sys.exit(f"error: not starting, because {node} would be a second leader: {error}")
