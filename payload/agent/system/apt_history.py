"""Packages that apt installed because the agent asked it to, from apt's own history of transactions."""
import re
from agent.system import files

LOGS = "/var/log/apt/history.log*"
# Every version of the agent has called apt-get with these options; other callers are unlikely to use them.
OPTIONS = ["-o", "Acquire::Retries=1", "-o", "Acquire::http::Timeout=15", "-o", "DPkg::Lock::Timeout=60"]


def text_of(path):
    import gzip
    data = files.read(path) or b""
    return (gzip.decompress(data) if path.endswith(".gz") else data).decode("utf-8", "replace")


def installed_by_us():
    import glob
    names = set()
    for path in glob.glob(LOGS):
        try:
            text = text_of(path)
        except (OSError, EOFError):
            # Half written or unreadable: its packages cannot be attributed to us.
            continue
        for entry in text.split("\n\n"):
            lines = dict(line.split(": ", 1) for line in entry.splitlines() if ": " in line)
            if " ".join(OPTIONS) in lines.get("Commandline", ""):
                names.update(re.findall(r"(?:^|, )([^\s:,()]+):\S+ \(", lines.get("Install", "")))
    return names
