"""Prints what one host has of the round, as JSON. Usage, in the checkout: observe.py CONFIG.

`HostView` of links.ts describes the output.
"""

from __future__ import annotations

import json
import sqlite3
import sys
import urllib.request
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

from rehearsal_notes import FOLDER, checksum, notes, unpacked_size

CHECKSUMS = FOLDER / "checksums.json"
GAMES = ("data/selfplay/**/*.db", "data/games/**/*.db")


def models() -> dict[str, str]:
    """Returns the checksums of candidates and champions. Only a changed file is read again."""
    known = json.loads(CHECKSUMS.read_text()) if CHECKSUMS.exists() else {}
    found = {}
    for file in Path("models").glob("can*_*p.pth"):
        with suppress(OSError):
            version = f"{file} {file.stat().st_ino} {file.stat().st_mtime_ns}"
            found[file.name] = known[version] = known.get(version) or checksum(file)
    CHECKSUMS.write_text(json.dumps(known))
    return found


def games() -> list[str]:
    """Returns an ID for each game. The stand-in's games have none, so their moves serve as one."""
    found: set[str] = set()
    for file in (one for pattern in GAMES for one in Path().glob(pattern)):
        address = f"file:{file}?mode=ro"
        with suppress(sqlite3.Error), closing(sqlite3.connect(address, uri=True)) as database:
            database.row_factory = sqlite3.Row
            for row in database.execute("SELECT * FROM games"):
                found.add(row["game_id" if "game_id" in row.keys() else "moves"])
    return sorted(found)


def ask(path: str) -> dict[str, Any]:
    """Asks this host's daemon. Returns nothing if it does not answer."""
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:8770{path}", timeout=10) as reply:
            return dict(json.load(reply))
    except (OSError, ValueError):
        return {}


def jobs(status: dict[str, Any]) -> list[dict[str, object]]:
    """Returns the trainings and evaluations that were handed out."""
    items = status.get("running", [])
    for state in ("completed", "failed"):
        items += ask(f"/work/history?status={state}&limit=200").get("history", [])
    return [
        {
            "id": item["work_id"],
            "type": item["work_type"],
            "status": item["status"],
            "node": item.get("claimed_by") or "",
            "error": item.get("error") or "",
        }
        for item in items
        if item["work_type"] in ("training", "gauntlet")
    ]


def last_rejection(champion: str | None) -> str | None:
    """Returns why the loop last refused a promotion. `champion` is that model's checksum."""
    with suppress(OSError, IndexError, ValueError):
        line = Path("data/promotion_rejections.jsonl").read_text().splitlines()[-1]
        rejection = json.loads(line)
        model = Path(rejection.get("model_path") or "")
        # The loop handles a result twice, and so rejects the file that it has just promoted.
        if not model.is_file() or checksum(model) != champion:
            return str(rejection.get("reason"))
    return None


def runs_loop() -> bool:
    """Returns whether the training loop runs here."""
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with suppress(OSError):
            if b"scripts/master_loop.py" in file.read_bytes().split(b"\0")[1:2]:
                return True
    return False


def main(config: str) -> None:
    """Asks only a leader for its queue."""
    health = ask("/health")
    leads = health.get("role") == "leader"
    queue = ask("/work/status") if leads else {}
    checksums = models()
    view = {
        "leader": health.get("leader_id"),
        "runsLoop": runs_loop(),
        "games": games(),
        "dataBytes": unpacked_size(f"data/training/{config}.npz"),
        "models": checksums,
        "queued": queue.get("by_type", {}),
        "jobs": jobs(queue) if leads else [],
        "rejection": last_rejection(checksums.get(f"canonical_{config}.pth")),
        "notes": notes(),
    }
    print(json.dumps(view))


if __name__ == "__main__":
    main(sys.argv[1])
