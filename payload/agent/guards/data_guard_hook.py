"""
Managed by p2p-fleet: keeps RingRift's disk clean-up from removing ai-service/data.

The clean-up takes `data` below the daemon's --ringrift-path for an old location, and p2p-fleet
passes ai-service there. The .pth file of the same name loads this module into the clean-up only.
"""

from __future__ import annotations

import errno
import os
import sys


def protect(script: str) -> None:
    """Makes `shutil.rmtree` refuse the data folder of the script's checkout, and its parents."""
    # The script may be reached through a link to its folder, or `scripts` may be a link itself.
    scripts = (os.path.abspath(script), os.path.realpath(script))
    protected = [os.path.realpath(os.path.normpath(one + "/../../data")) + "/" for one in scripts]

    def refuse_removal(event: str, arguments: tuple[str | bytes, ...]) -> None:
        if event != "shutil.rmtree":
            return
        target = os.path.realpath(os.fsdecode(arguments[0]))
        if any(folder.startswith(os.path.join(target, "")) for folder in protected):
            # The clean-up ignores this error, and goes on with its other work.
            raise PermissionError(errno.EPERM, "p2p-fleet protects the data folder", target)

    sys.addaudithook(refuse_removal)
