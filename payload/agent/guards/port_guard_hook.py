"""
Managed by p2p-fleet: keeps RingRift's daemon, training loop and data server from serving strangers.

They listen on all addresses and ask for no login, and the data server gives out the whole checkout.
No port is shut, because their own checks restart or end what does not answer. The .pth file of the
same name loads this module into these three programs only.
"""

from __future__ import annotations

import os
import socket

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

DATA_SERVER = "aria2_data_sync.py"
PAGES = ("/health", "/inventory.json", "/torrents.json", "/unified_elo.db")
FOLDERS = ("checksum", "elo", "games", "models", "torrents", "training")
WILDCARDS = ("", "0", "0.0.0.0", "::", "::0")


def bind_to_loopback(node_address: str, daemon_port: int) -> None:
    """Moves every TCP socket that would listen on all addresses to the loopback."""
    bind = socket.socket.bind

    def loopback_for(family: int, port: int) -> str:
        if family == socket.AF_INET6:
            return "::1"
        # The daemon checks its own two ports at 127.0.0.1. A tailscaled in userspace mode delivers
        # the tailnet's connections there, so all other ports get the node's own address.
        return "127.0.0.1" if port in (daemon_port, daemon_port + 2) else node_address

    def guarded_bind(self: socket.socket, address: Any) -> None:
        is_tcp = self.type == socket.SOCK_STREAM and isinstance(address, tuple)
        if is_tcp and address[0] in WILDCARDS:
            address = (loopback_for(self.family, address[1]), *address[1:])
        bind(self, address)

    setattr(socket.socket, "bind", guarded_bind)  # noqa: B010


def is_data_route(path: str) -> bool:
    """The server joins the rest of a path to a folder, where `..` or a second slash leads out."""
    from urllib.parse import unquote

    root, folder, *rest = [*unquote(path).split("/"), "."]
    is_inside = not root and len(rest) > 1 and not {"", ".."} & set(rest)
    return path in PAGES or (is_inside and folder in FOLDERS and path.startswith(f"/{folder}/"))


def refuse_other_routes() -> None:
    from http.server import BaseHTTPRequestHandler

    parse = BaseHTTPRequestHandler.parse_request

    def parse_and_check(self: BaseHTTPRequestHandler) -> bool:
        if not parse(self):
            return False
        if not is_data_route(self.path):
            self.send_error(404)
        return is_data_route(self.path)

    setattr(BaseHTTPRequestHandler, "parse_request", parse_and_check)  # noqa: B010


def protect(script: str, forwarder_folder: str) -> None:
    """Guards this process. A node has a forwarder if `forwarder_folder` is on its PATH."""
    if script == DATA_SERVER:
        refuse_other_routes()
    if forwarder_folder in os.environ.get("PATH", "").split(":"):
        address = os.environ.get("RINGRIFT_P2P_ADVERTISE_HOST", "127.0.0.1")
        bind_to_loopback(address, int(os.environ.get("RINGRIFT_P2P_PORT", "8770")))
