"""
A container's persistent volume, which outlives its disk. Several containers may share a volume, so everything
on it belongs to one node: the first node uses the top folder, each other one a subfolder of its own.
"""
import os
from agent.machine import inspection
from agent.system import files, modes
from forwarder import atomic

# Where providers mount what outlives the disk: Vast.ai and RunPod, RunPod serverless.
PLACES = ["/workspace", "/runpod-volume"]
FOLDER = ".ringrift-p2p"


def tops():
    return ["%s/%s" % (place, FOLDER) for place in PLACES]


def owner(top):
    """Node that uses the top folder; empty if none does."""
    return files.text_of(top + "/node").strip()


def below(top, node):
    return "%s/nodes/%s" % (top, node)


def folder(top, node):
    """A node's folder, whether it exists or not."""
    if owner(top) == node:
        return top
    return below(top, node) if owner(top) or os.path.isdir(top + "/nodes") else top


def take(top, node):
    """Makes the node's folder. If two containers start at the same time, only one gets the top folder."""
    os.makedirs(top, mode=0o700, exist_ok=True)
    modes.attempt(os.chmod, top, 0o700)
    mine = folder(top, node)
    if mine == top and not owner(top):
        aside = "%s/node.%s" % (top, node)
        files.write(aside, (node + "\n").encode())
        try:
            claim(aside, top + "/node")
        except FileExistsError:
            mine = folder(top, node)
        finally:
            os.unlink(aside)
    os.makedirs(mine, mode=0o700, exist_ok=True)
    files.write(mine + "/containers", "".join(name + "\n" for name in names()).encode())
    return mine


def claim(source: str, target: str) -> None:
    """Gives a file a second name, or raises FileExistsError. Some volumes have no hard links."""
    modes.attempt(os.link, source, target)
    if files.read(target) != files.read(source):
        with open(target, "xb") as stream:
            stream.write(files.read(source))
    atomic.flush_all([target])


def names():
    """Names that identify this container on a shared volume after it got a new disk."""
    environ = dict(entry.partition(b"=")[::2] for entry in (inspection.quiet_read("/proc/1/environ") or b"").split(b"\0"))
    given = [environ.get(name, b"").decode("utf-8", "replace") for name in (b"RUNPOD_POD_ID", b"VAST_CONTAINERLABEL")]
    return [name for name in given + [os.uname().nodename] if name]


def is_shared(top):
    """True when a node other than the top folder's keeps host keys on the volume."""
    return bool(files.matching(top + "/nodes/*/ssh"))


def of_node(top, node):
    """The folders that belong to this node only."""
    found = [below(top, node)] if node else []
    if owner(top) == node or not owner(top) and not os.path.isdir(top + "/nodes"):
        found.append(top)
    return [path for path in found if os.path.isdir(path)]


def remove(top, node, kept):
    """Removes a node's files with these names. None when there were none."""
    gone = None
    for mine in of_node(top, node):
        for name in kept:
            gone = files.remove_tree("%s/%s" % (mine, name)) or gone
    for path in (below(top, node), top + "/nodes", top):
        # The script in the top folder serves all nodes and is removed with the last one.
        if os.path.isdir(path) and set(os.listdir(path)) <= {"start"}:
            files.remove_tree(path)
    return gone
