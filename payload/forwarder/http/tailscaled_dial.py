"""
Opens connections into the tailnet through tailscaled's own socket, as `tailscale nc` does. In
userspace networking without a SOCKS proxy, there is no other way into the tailnet.
"""

from __future__ import annotations

import asyncio
import socket

from forwarder.http.http_proxy import read_status

SWITCHING_PROTOCOLS = 101


async def connect(path: str, host: str, port: int) -> socket.socket:
    """Returns a socket that leads to host:port. Raises OSError."""
    loop = asyncio.get_event_loop()
    lines = [
        "POST /localapi/v0/dial HTTP/1.1",
        "Host: local-tailscaled.sock",
        "Connection: upgrade",
        "Upgrade: ts-dial",
        f"Dial-Host: {host}",
        f"Dial-Port: {port}",
        "Content-Length: 0",
    ]
    sock = socket.socket(socket.AF_UNIX)
    try:
        sock.setblocking(False)
        try:
            await loop.sock_connect(sock, path)
        except OSError:
            raise OSError(f"tailscaled does not answer at {path}") from None
        await loop.sock_sendall(sock, "\r\n".join([*lines, "", ""]).encode())
        # With 200, tailscaled says that the address is not among the peers that it may see.
        status = await read_status(sock, "tailscaled")
        if status != SWITCHING_PROTOCOLS:
            raise OSError(f"tailscaled answered {status}: host unreachable")
        return sock
    except BaseException:
        sock.close()
        raise
