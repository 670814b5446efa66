"""Records the largest process trees while the host's or the container's memory is nearly full."""

from __future__ import annotations

import os
import sys
import time

from agent.observer.observer_files import read_record, read_text, write_record

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Iterator, TypedDict

    class Tree(TypedDict):
        name: str
        bytes: int
        processes: int

    class Shortage(TypedDict):
        at: int
        percent: int
        totalBytes: int
        trees: list[Tree]
        outcome: str
        kills: int  # The kernel had killed this many processes before the shortage.


SHORT_PERCENT, RESCAN_SECONDS, MAX_TREES, MAX_SHORTAGES = 90, 60, 5, 4
PROC, CGROUPS = "/proc", "/sys/fs/cgroup"


def counters(path: str) -> dict[str, int]:
    rows = [line.replace(":", " ").split() for line in read_text(path).splitlines()]
    return {row[0]: int(row[1]) for row in rows if len(row) > 1 and row[1].isdigit()}


def cgroup_memory() -> Iterator[tuple[int, int]]:
    """Yields the use without the file cache, and the limit, of each cgroup above this process."""
    for line in read_text(PROC + "/self/cgroup").splitlines():
        _, controllers, path = line.split(":", 2)
        if controllers not in ("", "memory"):
            continue
        use, limit = ("usage_in_bytes", "limit_in_bytes") if controllers else ("current", "max")
        prefix, parts = "total_" if controllers else "", path.rstrip("/").split("/")
        for depth in range(len(parts)):
            folder = "/".join([CGROUPS, controllers, *parts[: depth + 1], "memory."])
            size = read_text(folder + limit).strip()
            if size.isdigit() and 0 < int(size) < 1 << 60:
                stat = counters(folder + "stat")
                cache = stat.get(prefix + "active_file", 0) + stat.get(prefix + "inactive_file", 0)
                yield int(read_text(folder + use)) - cache, int(size)


def fullest_memory() -> tuple[int, int]:
    """Returns the used and the total bytes of whichever memory is closest to its limit."""
    info = counters(PROC + "/meminfo")
    if not info:
        # On a Mac, use the library by which the daemon itself judges the memory.
        memory = sys.modules["psutil"].virtual_memory()
        return memory.total - memory.available, memory.total
    host = (info["MemTotal"] - info["MemAvailable"]) << 10, info["MemTotal"] << 10
    return max([host, *cgroup_memory()], key=lambda one: one[0] / one[1])


def oom_kills() -> int:
    """Counts the kernel's kills for lack of memory, in this container or else on the machine."""
    found = counters(CGROUPS + "/memory.events") or counters(PROC + "/vmstat")
    return found.get("oom_kill", 0)


def script_of(program: str, arguments: list[str]) -> str:
    """Returns the script or module that Python runs, or else the program. It is no argument."""
    words = iter(arguments if program.lower().startswith("python") else ())
    for word in words:
        if word in ("-W", "-X"):
            next(words, "")
        elif not word.startswith("-"):
            return os.path.basename(word)
        elif word.endswith("m"):
            return next(words, program)
        elif word == "-" or "c" in word:
            break
    return program


def process_rows() -> Iterator[tuple[int, int, int, str]]:
    """Yields each process's ID, parent, resident bytes and name."""
    if not os.path.isdir(PROC):
        import subprocess

        # With `close_fds` off, Python spawns the program without forking this process.
        command = ["/bin/ps", "-axww", "-o", "pid=,ppid=,rss=,command="]
        done = subprocess.run(command, capture_output=True, close_fds=False, timeout=20)
        for row in map(str.split, done.stdout.decode("utf-8", "replace").splitlines()):
            if len(row) > 3 and "".join(row[:3]).isdigit():
                name = script_of(os.path.basename(row[3]), row[4:])
                yield int(row[0]), int(row[1]), int(row[2]) << 10, name
        return
    for pid in filter(str.isdigit, os.listdir(PROC)):
        head, _, tail = read_text(f"{PROC}/{pid}/stat").rpartition(")")
        name, fields = head.partition("(")[2], tail.split()
        if fields and fields[21] != "0":
            argv = read_text(f"{PROC}/{pid}/cmdline").split("\0")
            # torch renames its processes, so the kernel's name does not show that this is Python.
            is_python = os.path.basename(argv[0]).startswith("python")
            name = script_of("python", argv[1:]) if is_python else name
            yield int(pid), int(fields[1]), int(fields[21]) * os.sysconf("SC_PAGE_SIZE"), name


def largest_trees() -> list[Tree]:
    """Adds up the processes by name. A Python without a script is a worker of its parent."""
    rows = {row[0]: row for row in process_rows()}
    trees: dict[str, Tree] = {}
    for _, parent, size, name in rows.values():
        above = rows.get(parent, (0, 0, 0, ""))[3]
        name = above if name.lower() == "python" and "." in above else name
        tree = trees.setdefault(name, {"name": name[:80], "bytes": 0, "processes": 0})
        tree["bytes"] += size
        tree["processes"] += 1
    return sorted(trees.values(), key=lambda tree: -tree["bytes"])[:MAX_TREES]


def outcome_of(shortage: Shortage, has_ended: bool) -> str:
    """Says what has followed a shortage. `has_ended` says that its daemon no longer runs."""
    if shortage["outcome"] != "lasts":
        return shortage["outcome"]
    if has_ended and time.time() - time.clock_gettime(time.CLOCK_MONOTONIC) > shortage["at"]:
        return "reboot"
    return "kill" if oom_kills() > shortage["kills"] else "exit" if has_ended else "lasts"


def with_outcomes(shortages: list[Shortage], has_ended: bool) -> list[Shortage]:
    return [{**one, "outcome": outcome_of(one, has_ended)} for one in shortages]


class MemoryWatch:
    """Keeps the last shortages, the newest first. Of those that have eased, only one is kept."""

    def __init__(self, path: str) -> None:
        self.path = path
        self.shortages: list[Shortage] = []

    def begin(self) -> None:
        try:
            self.shortages = with_outcomes(read_record(self.path)["shortages"], True)
        except (KeyError, TypeError, ValueError):
            self.shortages = []
        self.save()

    def tick(self) -> None:
        used, total = fullest_memory()
        percent = 100 * used // total
        last = next((one for one in self.shortages if one["outcome"] == "lasts"), None)
        is_due = not last or percent > last["percent"] or time.time() - last["at"] > RESCAN_SECONDS
        kills = last["kills"] if last else oom_kills() if percent >= SHORT_PERCENT else 0
        trees = largest_trees() if percent >= SHORT_PERCENT and is_due else None
        # This comes after the scan, whose result may lack the victim of a kill.
        outcome = outcome_of(last, False) if last else "lasts"
        if last and (outcome == "kill" or percent < SHORT_PERCENT - 2):
            last["outcome"] = "kill" if outcome == "kill" else "eased"
        elif trees:
            new: Shortage = {
                "at": int(time.time()),
                "percent": percent,
                "totalBytes": total,
                "trees": trees,
                "outcome": "lasts",
                "kills": kills,
            }
            kept = [one for one in self.shortages if one["outcome"] not in ("lasts", "eased")]
            self.shortages = [new, *kept][:MAX_SHORTAGES]
        else:
            return
        self.save()

    def save(self) -> None:
        write_record(self.path, {"pid": os.getpid(), "shortages": self.shortages})
