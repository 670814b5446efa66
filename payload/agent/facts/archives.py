"""Finds the missing volumes to which a link in the daemon's data, or `storage_paths`, points."""

from __future__ import annotations

import contextlib
import itertools
import os

from agent.paths import BASE
from agent.system import mounts

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Iterator

# components/features/machine/storage/feature.ts writes `storage_paths` here, one on each line.
STORAGE_PATHS = BASE + "/storage-paths"
# The search for links is bounded, because a leader has hundreds of thousands of games.
MAX_FOLDERS, MAX_ENTRIES, MAX_ENTRIES_OF_FOLDER, MAX_LINKS_OF_FOLDER = 1000, 100_000, 10_000, 100


def links_in(service: str) -> Iterator[str]:
    """Yields the links in the daemon's folder and in its data, the topmost first."""
    tops = [os.path.join(service, name) for name in mounts.SERVICE_FOLDERS]
    queue, left = [service, *tops], MAX_ENTRIES
    for folder in itertools.islice(queue, MAX_FOLDERS):
        with contextlib.suppress(OSError), os.scandir(folder) as listing:
            entries = list(itertools.islice(listing, min(left, MAX_ENTRIES_OF_FOLDER)))
            left -= len(entries)
            if folder != service:
                inner = (one.path for one in entries if one.is_dir(follow_symlinks=False))
                queue += [path for path in inner if path not in tops]
            links = (one.path for one in entries if one.is_symlink())
            yield from itertools.islice(links, MAX_LINKS_OF_FOLDER)


def missing(service: str) -> list[str]:
    named = [line for line in mounts.read_lines(STORAGE_PATHS) if line.startswith("/")]
    return mounts.missing(itertools.chain(named, links_in(service)))
