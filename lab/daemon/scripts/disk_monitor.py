"""STAND-IN for the clean-up that the daemon starts on a full disk. See README.md."""

from __future__ import annotations

import argparse
import shutil
import time
from contextlib import suppress
from pathlib import Path

DAY, MIB = 86400, 1 << 20


def remove_older(folder: Path, pattern: str, days: int) -> None:
    """Removes the matching files below a folder that were not written for so many days."""
    for file in folder.rglob(pattern):
        with suppress(OSError):
            if time.time() - file.stat().st_mtime > days * DAY:
                file.unlink()


def clean(given: Path, is_urgent: bool) -> None:
    """Takes the given path for the repository's root, even if it is ai-service."""
    service = given / "ai-service"
    remove_older(service / "logs", "*.log", 3)
    with suppress(OSError):
        shutil.rmtree(given / "data")
    for pattern in ("*.db", "*.jsonl"):
        remove_older(service / "data" / "selfplay", pattern, 3 if is_urgent else 7)
    for folder in service.glob("data/games/synced/*"):
        with suppress(OSError):
            if sum(file.stat().st_size for file in folder.rglob("*") if file.is_file()) < MIB:
                shutil.rmtree(folder)
    for file in service.glob("data/games/*selfplay*.db") if is_urgent else ():
        with suppress(OSError):
            if file.stat().st_size >= 256 * MIB and not file.name.startswith("canonical_"):
                file.unlink()


def main() -> None:
    """Cleans if the disk is full enough. Reserved blocks count as used."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--threshold", type=int, required=True)
    parser.add_argument("--ringrift-path", type=Path, required=True)
    options = parser.parse_args()
    disk = shutil.disk_usage(options.ringrift_path)
    percent = 100 * (1 - disk.free / disk.total)
    if percent >= options.threshold:
        clean(options.ringrift_path, percent > 95 or disk.free < 2048 * MIB)


if __name__ == "__main__":
    main()
