"""The list of files that this node offers for syncing."""

from __future__ import annotations

import time
from typing import Any

from scripts.p2p.settings import AI_SERVICE

PATTERNS = {"selfplay": "selfplay/**/*.jsonl", "training": "training/**/*.npz"}


def data_manifest(node_id: str) -> dict[str, Any]:
    """Returns the body of GET /data_manifest. It covers only the data folder beside the code."""
    data = AI_SERVICE / "data"
    found = [(kind, file) for kind, glob in PATTERNS.items() for file in sorted(data.glob(glob))]
    files = [
        {"path": str(file.relative_to(data)), "size_bytes": file.stat().st_size, "file_type": kind}
        for kind, file in found
    ]
    games = sum(len(file.read_bytes().splitlines()) for kind, file in found if kind == "selfplay")
    manifest = {
        "node_id": node_id,
        "collected_at": time.time(),
        "total_files": len(files),
        "files": files,
        "selfplay_games": games,
    }
    return {"node_id": node_id, "manifest": manifest}
