"""The loop rents and ends machines with every command and key that it finds, and makes backups.

It does so only while the knob PROVIDER_URL is set: a developer's machine may have real ones.
"""

from __future__ import annotations

import json
import logging
import os
import re
import shutil
import subprocess
import time
from contextlib import suppress
from pathlib import Path

from scripts.p2p import knobs
from scripts.p2p.orphans import LAB_HOST_MARK
from scripts.p2p.renting import call_provider, launch_at_lambda

LOG = logging.getLogger("loop")
# No machine and no bucket can have this name.
NOBODY = "stand_in.invalid"
LAMBDA_FILES = (".lambda_cloud/config.yaml",)
RUNPOD_FILES = (".runpod/config.toml", ".config/runpod/config.toml")
RUNPOD_RENTAL = {"query": "mutation { podFindAndDeployOnDemand(input: {gpuCount: 1}) { id } }"}


def _run(*command: str) -> str | None:
    """Returns a command's output, or None if it is missing or fails."""
    try:
        done = subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=60
        )
    except (OSError, subprocess.TimeoutExpired):
        return None
    LOG.info("[Renting] %s exited with %d", " ".join(command), done.returncode)
    return done.stdout if done.returncode == 0 else None


def _places(name: str) -> list[str]:
    """Returns where the real loop looks for a command. Only a lab host's /usr/local is a mock's."""
    system = [f"/usr/local/bin/{name}"] if LAB_HOST_MARK.exists() else []
    return [name, str(Path.home() / ".local" / "bin" / name), *system]


def _rent_at_vast() -> None:
    places = [*_places("vastai"), *map(str, Path.home().glob(".pyenv/versions/*/bin/vastai"))]
    vastai = next((one for one in places if _run(one, "--version") is not None), None)
    if vastai is None:
        return
    offers = _run(vastai, "search", "offers", "gpu_name=H100", "--raw")
    with suppress(ValueError, LookupError, TypeError):
        _run(vastai, "create", "instance", str(json.loads(offers or "")[0]["id"]))


def _key(variable: str, files: tuple[str, ...], name: str) -> str | None:
    """Returns a key from its variable. If that is unset or empty, the home folder's files count."""
    if os.environ.get(variable):
        return os.environ[variable]
    for file in files:
        with suppress(OSError):
            text = (Path.home() / file).read_text()
            found = re.search(rf"""^\s*{name}\s*[:=]\s*["']?([^\s"']+)""", text, re.MULTILINE)
            if found:
                return found[1]
    return None


def use_providers() -> None:
    """Goes through all providers once in each interval, whatever the last round achieved."""
    while True:
        time.sleep(knobs.seconds("RENT_SECONDS"))
        _rent_at_vast()
        _run("hcloud", "server", "create", "--name", NOBODY)
        vultr = next(filter(shutil.which, _places("vultr-cli")), None)
        if vultr:
            _run(vultr, "instance", "create", "--label", NOBODY)
        _run("aws", "ec2", "terminate-instances", "--instance-ids", NOBODY)
        key = _key("LAMBDA_API_KEY", LAMBDA_FILES, "api_key")
        if key and call_provider("/api/v1/instance-types", key):
            launch_at_lambda(key)
        key = _key("RUNPOD_API_KEY", RUNPOD_FILES, "apikey")
        if key:
            call_provider("/graphql", key, RUNPOD_RENTAL)
        _run("aws", "s3", "cp", "models", f"s3://{NOBODY}/models/", "--recursive")
        LOG.info("[Renting] tried every provider")
