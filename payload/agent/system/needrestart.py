"""
needrestart also restarts services after upgrades that we did not start, such as nightly ones: all voters at once. Where
it is installed, it is configured to skip ours; a run restarts them in waves.
"""
import os
from agent.paths import MARK
from agent.system import contents, files

FOLDER = "/etc/needrestart/conf.d"
TEXT = "# %s: edits are overwritten by the next run.\n$nrconf{override_rc}{qr(^ringrift-p2p-)} = 0;\n" % MARK


def path():
    return FOLDER + "/ringrift-p2p.conf"


def fact():
    """How its configuration differs; None where there is no needrestart."""
    return contents.alteration(path(), TEXT) if os.path.isdir(FOLDER) else None


def converge():
    return files.put(path(), TEXT) if os.path.isdir(FOLDER) else None
