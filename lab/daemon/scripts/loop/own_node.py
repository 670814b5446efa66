"""The daemon beside the loop."""

from __future__ import annotations

import http.client
import json
import logging
import urllib.request
from typing import Any

from scripts.p2p import environment
from scripts.p2p.hosts_file import FILE, read_hosts_file
from scripts.p2p.identity import find_node_id
from scripts.p2p.settings import AI_SERVICE

LOG = logging.getLogger("loop")


def ask_url(url: str, body: object, headers: dict[str, str]) -> dict[str, Any] | None:
    """Sends a GET, or a POST with a body. Returns None unless it succeeds."""
    data = None if body is None else json.dumps(body).encode()
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with direct.open(urllib.request.Request(url, data, headers), timeout=10) as reply:
            return dict(json.load(reply))
    except (OSError, ValueError, http.client.HTTPException) as error:
        LOG.warning("%s failed: %s", url, error)
        return None


class OwnNode:
    """Dialled at its address in the hosts file, which behind forwarders is its loopback address."""

    def __init__(self) -> None:
        self.hosts = read_hosts_file(AI_SERVICE / FILE)
        self.node_id = find_node_id(None, self.hosts)
        self._address = self.hosts.address_of(self.node_id) or "127.0.0.1"
        token = environment.cluster_token(None)
        self._headers = {"Authorization": f"Bearer {token}"} if token else {}

    def ask(self, path: str, body: object = None, address: str = "") -> dict[str, Any] | None:
        """Calls `ask_url` for a path of this daemon, with the cluster token."""
        url = f"http://{address or self._address}:{environment.check_port()}{path}"
        return ask_url(url, body, self._headers)
