"""The jobs of this node: games and training in child processes, and evaluations in a thread."""

from __future__ import annotations

import asyncio
import logging
import sys
import tempfile
import uuid
from pathlib import Path
from typing import Any

from aiohttp import web

from scripts.p2p import evaluation, knobs
from scripts.p2p.evaluation import config_key
from scripts.p2p.job_imports import PROGRAMS
from scripts.p2p.members import Members
from scripts.p2p.processes import in_thread, run_command
from scripts.p2p.settings import AI_SERVICE, Settings
from scripts.p2p.transfers import fetch_from_leader, is_usable

LOG = logging.getLogger("p2p")


class JobError(Exception):
    """A job could not start, or its process failed."""


def fail_if_asked(work_type: str) -> None:
    """Raises JobError if the knob FAIL_JOBS lists this type."""
    if work_type in knobs.text("FAIL_JOBS").split(","):
        raise JobError(f"{work_type} failed: asked for by {knobs.PREFIX}FAIL_JOBS")


class Jobs:
    """Starts jobs, and counts the running games for /health."""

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
        path = f"data/training/{key}.npz"
        data = root / path
        if not is_usable(data):
            error = await fetch_from_leader(self._settings.hosts_at_start, path, data)
            if error:
                raise JobError(f"no_training_data:{key}: {error}")
        model = f"models/candidate_{key}.pth"
        seconds = knobs.text("TRAINING_SECONDS") or "0"
        await self._run("training", sys.executable, "train_model.py", data, root / model, seconds)
        return {"model_path": model}

    async def evaluate(self, work_id: str, config: dict[str, Any]) -> dict[str, Any]:
        """Evaluates the model that the job names. Raises JobError."""
        fail_if_asked("gauntlet")
        named = config.get("candidate_model")
        if not named:
            raise JobError(f"no_model_path:{work_id}")
        play = self._play_own_file if knobs.is_on("PLAY_OWN_MODEL") else self._play_leaders_file
        try:
            return {**await play(named, config), "work_id": work_id}
        except OSError as error:
            raise JobError(f"gauntlet_exception:{config_key(config)}: {error}") from error

    async def _play_leaders_file(self, named: str, config: dict[str, Any]) -> dict[str, Any]:
        """The mended worker fetches into a new folder, because a trainer has its own candidate."""
        with tempfile.TemporaryDirectory(prefix="gauntlet_", dir="data") as folder:
            model = Path(folder) / Path(named).name
            error = await fetch_from_leader(self._settings.hosts_at_start, named, model)
            if error:
                raise JobError(f"model_not_found:{named}: {error}")
            result = await in_thread(evaluation.play, model, config)
            return {**result, "model_sha256": evaluation.checksum(model)}

    async def _play_own_file(self, named: str, config: dict[str, Any]) -> dict[str, Any]:
        """The unmended worker takes whatever it has for this configuration, even the champion."""
        own = (f"models/{kind}_{config_key(config)}.pth" for kind in ("candidate", "canonical"))
        model = next((path for path in map(Path, (named, *own)) if path.exists()), None)
        if model is None:
            raise JobError(f"model_not_found:{named}")
        return await in_thread(evaluation.play, model, config)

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
        imports = AI_SERVICE / PROGRAMS[kind]
        if imports.exists() and (failure := await run_command([python, str(imports)])):
            raise JobError(failure)
        command = [python, str(AI_SERVICE / "scripts" / program), *map(str, arguments)]
        # The real daemon misses a training from the queue: `pgrep` takes its pattern for an option.
        counted = int(kind != "training")
        self._running[kind] += counted
        try:
            error = await run_command(command)
        finally:
            self._running[kind] -= counted
        if error:
            raise JobError(error)
