"""Training files and promoted models, with the real loop's temporary files and backups."""

from __future__ import annotations

import hashlib
import json
import logging
import os
import shutil
import sqlite3
import tempfile
import time
import zipfile
from collections import Counter
from contextlib import closing
from datetime import datetime
from pathlib import Path

from scripts.p2p.evaluation import is_rated
from scripts.p2p.settings import AI_SERVICE

LOG = logging.getLogger("loop")
MODELS = AI_SERVICE / "models"
TRAINING = AI_SERVICE / "data" / "training"
REGISTRY = AI_SERVICE / "data" / "model_registry" / "registry.db"
REGISTRY_SCHEMA = """
CREATE TABLE IF NOT EXISTS versions (
    id INTEGER PRIMARY KEY, model_id TEXT, stage TEXT, file_path TEXT, file_hash TEXT,
    created_at TEXT
)
"""
DATABASES = ("data/selfplay/**/games.db", "data/games/synced/**/*.db")
INDEX = "games.json"
FEATURE_BYTES = 64 * 1024
# A real export takes minutes, during which others can see its temporary file.
EXPORT_SECONDS = 1


def games_by_host(config: str) -> dict[str, int]:
    """Counts the games of a configuration. A database that cannot be read is skipped."""
    counts: Counter[str] = Counter()
    for file in (found for pattern in DATABASES for found in AI_SERVICE.glob(pattern)):
        if config not in file.parts:
            continue
        try:
            with closing(sqlite3.connect(file)) as database:
                database.execute("PRAGMA journal_mode = WAL")
                counts.update(host for (host,) in database.execute("SELECT host FROM games"))
        except sqlite3.Error as error:
            LOG.warning("cannot read %s: %s", file, error)
    return dict(counts)


def _exported(file: Path) -> object:
    try:
        with zipfile.ZipFile(file) as archive:
            return json.loads(archive.read(INDEX))
    except (OSError, KeyError, zipfile.BadZipFile):
        return None


def export_games(config: str) -> bool:
    """Writes the training file if it lacks games. Returns whether it did."""
    games, target = games_by_host(config), TRAINING / f"{config}.npz"
    if not games or games == _exported(target):
        return False
    TRAINING.mkdir(parents=True, exist_ok=True)
    descriptor, partial = tempfile.mkstemp(suffix=".npz", dir=TRAINING)
    with os.fdopen(descriptor, "wb") as stream, zipfile.ZipFile(stream, "w") as archive:
        archive.writestr("features", os.urandom(FEATURE_BYTES * sum(games.values())))
        time.sleep(EXPORT_SECONDS)
        archive.writestr(INDEX, json.dumps(games))
    os.replace(partial, target)
    LOG.info("exported %s from the games of %s", target.name, ", ".join(sorted(games)))
    return True


def _register(config: str, model: Path, checksum: str) -> None:
    REGISTRY.parent.mkdir(parents=True, exist_ok=True)
    with closing(sqlite3.connect(REGISTRY)) as database, database:
        database.execute(REGISTRY_SCHEMA)
        row = (config, str(model), checksum, datetime.now().isoformat())
        database.execute("INSERT INTO versions VALUES (NULL, ?, 'production', ?, ?, ?)", row)


def promote(config: str) -> None:
    """Makes a new candidate the canonical model, once these very bytes have a rating."""
    candidate, canonical = (MODELS / f"{kind}_{config}.pth" for kind in ("candidate", "canonical"))
    if not candidate.exists():
        return
    model = candidate.read_bytes()
    checksum = hashlib.sha256(model).hexdigest()
    if not is_rated(checksum):
        return
    if canonical.exists():
        if canonical.read_bytes() == model:
            return
        shutil.copy2(canonical, canonical.with_suffix(".backup.pth"))
    partial = canonical.with_suffix(".tmp")
    partial.write_bytes(model)
    partial.replace(canonical)
    canonical.with_suffix(".pth.sha256").write_text(f"{checksum}  {canonical.name}\n")
    _register(config, canonical, checksum)
    LOG.info("promoted %s", canonical.name)
