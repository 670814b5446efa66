"""Renting over HTTP. Requests go only to the mock that the knob PROVIDER_URL names."""

from __future__ import annotations

import asyncio
import http.client
import ipaddress
import json
import logging
import os
from contextlib import closing
from urllib.parse import urlsplit

from scripts.p2p import knobs
from scripts.p2p.members import Members
from scripts.p2p.processes import in_thread

LOG = logging.getLogger("p2p")


def provider_mock() -> tuple[str, int] | None:
    """Returns the mock's address and port, or None if the stand-in must leave providers alone.

    Raises ValueError for a URL that is not on loopback, because it would get real keys.
    """
    text = knobs.text("PROVIDER_URL")
    if not text:
        return None
    try:
        url = urlsplit(text)
        address = ipaddress.ip_address(url.hostname or "")
        if url.scheme == "http" and address.is_loopback and url.port and url.path in ("", "/"):
            return str(address), url.port
    except ValueError:
        pass
    raise ValueError(f"{knobs.PREFIX}PROVIDER_URL must be like http://127.0.0.1:PORT, not {text}")


def call_provider(path: str, key: str, body: object = None) -> bool:
    """Sends a GET, or a POST with a body, without proxy or redirect. Returns whether it got 200."""
    mock = provider_mock()
    if mock is None:
        return False
    method, data = ("GET", None) if body is None else ("POST", json.dumps(body))
    try:
        with closing(http.client.HTTPConnection(*mock, timeout=10)) as connection:
            connection.request(method, path, data, {"Authorization": f"Bearer {key}"})
            status = connection.getresponse().status
    except (OSError, ValueError, http.client.HTTPException) as error:
        # The text of a ValueError would show the key.
        LOG.warning("[Renting] %s %s failed: %s", method, path, type(error).__name__)
        return False
    LOG.info("[Renting] %s %s answered %d", method, path, status)
    return status == 200


def launch_at_lambda(key: str) -> None:
    """Asks Lambda's API for one machine."""
    machine = {"instance_type_name": "gpu_1x_a10", "quantity": 1}
    call_provider("/api/v1/instance-operations/launch", key, machine)


async def run_scaler(members: Members) -> None:
    """The leading daemon always wants more nodes, and rents them if it has Lambda's key."""
    is_allowed = provider_mock() is not None
    while True:
        await asyncio.sleep(knobs.seconds("RENT_SECONDS"))
        if not is_allowed or not members.is_leader():
            continue
        LOG.info("[Renting] Scaling up by 1 node")
        key = os.environ.get("LAMBDA_API_KEY")
        if key:
            await in_thread(launch_at_lambda, key)
