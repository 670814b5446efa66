"""Nodes that get no work from this daemon as the leader: it only knows the inventory of its last start."""
import os, re, time

LOG = "logs/p2p_orchestrator.log"
# Idle nodes ask every ten seconds. This holds a refusal for each of 1,000, among the daemon's other lines.
TAIL = 2 << 20
REFUSED = re.compile(r"(?m)^(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d).* Rejected claim from unknown node: (\S{1,128})$")


def refused(folder, started):
    """Their names, from the daemon's log since its start."""
    try:
        with open("%s/%s" % (folder, LOG), "rb") as stream:
            stream.seek(max(0, os.path.getsize(stream.name) - TAIL))
            text = stream.read().decode("utf-8", "replace")
    except OSError:
        return []
    latest = {node: at for at, node in REFUSED.findall(text)}
    return sorted(node for node, at in latest.items() if time.mktime(time.strptime(at, "%Y-%m-%d %H:%M:%S")) >= started)
