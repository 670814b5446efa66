"""The jobs of this node: games and training, each a child process of the daemon."""

from __future__ import annotations

import asyncio
import logging
import sys
import uuid
from pathlib import Path
from typing import Any

from aiohttp import web

from scripts.p2p import knobs
from scripts.p2p.members import Members
from scripts.p2p.processes import run_command
from scripts.p2p.settings import AI_SERVICE, Settings
from scripts.p2p.transfers import fetch_training_data, is_usable

LOG = logging.getLogger("p2p")


class JobError(Exception):
    """A job could not start, or its process failed."""


def config_key(config: dict[str, Any]) -> str:
    """Returns the name of a board and player count, such as `square8_2p`."""
    return f"{config.get('board_type', 'square8')}_{config.get('num_players', 2)}p"


def fail_if_asked(work_type: str) -> None:
    """Raises JobError if the knob FAIL_JOBS lists this type."""
    if work_type in knobs.text("FAIL_JOBS").split(","):
        raise JobError(f"{work_type} failed: asked for by {knobs.PREFIX}FAIL_JOBS")


class Jobs:
    """Starts jobs, and counts the running ones for /health."""

    def __init__(self, settings: Settings, members: Members) -> None:
        self._settings = settings
        self._running = members.running_jobs
        self._games: set[asyncio.Task[None]] = set()

    async def start_job(self, request: web.Request) -> web.Response:
        """Answers POST /start_job, and plays one game in the background."""
        job = await request.json()
        job_id = str(job.get("job_id") or uuid.uuid4().hex[:8])
        LOG.info("selfplay was asked for: %s", job_id)
        task = asyncio.create_task(self._play_logged(job_id, job))
        self._games.add(task)
        task.add_done_callback(self._games.discard)
        return web.json_response({"success": True, "job": {"job_id": job_id}})

    async def play(self, job_id: str, config: dict[str, Any]) -> dict[str, Any]:
        """Plays one game and returns the job's result. Raises JobError."""
        # The real daemon appends ai-service even if the path already is that folder.
        root = self._settings.ringrift_path / "ai-service"
        output = root / "data" / "selfplay" / "p2p" / config_key(config) / job_id
        venv = root / "venv" / "bin" / "python"
        python = str(venv) if venv.exists() else "python3"
        await self._run("selfplay", python, "play_game.py", output, knobs.text("GAME_SECONDS"))
        return {"games_generated": 1}

    async def train(self, config: dict[str, Any]) -> dict[str, Any]:
        """Trains a model, after fetching the training file if it is missing. Raises JobError."""
        key, root = config_key(config), self._settings.ringrift_path
        data = root / "data" / "training" / f"{key}.npz"
        if not is_usable(data):
            error = await fetch_training_data(self._settings.hosts_at_start, data)
            if error:
                raise JobError(f"no_training_data:{key}: {error}")
        model = f"models/candidate_{key}.pth"
        seconds = knobs.text("TRAINING_SECONDS") or "0"
        await self._run("training", sys.executable, "train_model.py", data, root / model, seconds)
        return {"model_path": model}

    def hold_tournament(self) -> dict[str, Any]:
        """Names a winner among this node's promoted models. Raises JobError without any."""
        fail_if_asked("tournament")
        models = sorted(self._settings.ringrift_path.glob("models/canonical_*.pth"))
        if not models:
            raise JobError("no models for a tournament")
        return {"best_model": models[0].name}

    async def _play_logged(self, job_id: str, config: dict[str, Any]) -> None:
        try:
            await self.play(job_id, config)
        except JobError as error:
            LOG.warning("selfplay %s failed: %s", job_id, error)

    async def _run(self, kind: str, python: str, program: str, *arguments: Path | str) -> None:
        fail_if_asked(kind)
        command = [python, str(AI_SERVICE / "scripts" / program), *map(str, arguments)]
        self._running[kind] += 1
        try:
            error = await run_command(command)
        finally:
            self._running[kind] -= 1
        if error:
            raise JobError(error)
