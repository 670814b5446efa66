"""Finds out how the host's owner has started tailscaled, from the arguments of its process."""

from __future__ import annotations

import os
import re

from agent.jobs.running_jobs import is_in_container
from agent.machine import inspection
from agent.paths import BASE

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import TypedDict

    class Mode(TypedDict):
        userspace: bool
        # The host and port of its SOCKS5 proxy, or None if it has none.
        socks: str | None

    class Device(TypedDict):
        tun: bool | None
        addresses: list[str]


# A proxy that listens on one of these addresses is reachable at localhost.
LOCAL_HOSTS = ("", "0.0.0.0", "[::]", "127.0.0.1", "[::1]")


def flag_of(argv: list[str], name: str) -> str:
    """Returns a flag's value as Go reads it: with one dash or two, and the last one counts."""
    value = ""
    for word, following in zip(argv, [*argv[1:], ""]):
        flag, equals, attached = word.partition("=")
        if flag in (f"-{name}", f"--{name}"):
            value = attached if equals else following
    return value


def mode_of(argv: list[str]) -> Mode:
    is_userspace = flag_of(argv, "tun") == "userspace-networking"
    # Ignore port 0: it picks a random port at each start, which cannot be configured in the daemon.
    proxy = re.fullmatch(r"([\w.:\[\]-]*):([1-9]\d*)", flag_of(argv, "socks5-server"))
    if not proxy:
        return {"userspace": is_userspace, "socks": None}
    host = "localhost" if proxy[1] in LOCAL_HOSTS else proxy[1]
    return {"userspace": is_userspace, "socks": f"{host}:{proxy[2]}"}


def fact(device: Device | None = None, address: str | None = None) -> Mode | None:
    """
    Returns the mode of a tailscaled that p2p-fleet did not install, or None. If `device` (the
    status from the default socket) has TUN and the host's `address`, userspace instances are
    ignored. Among the remaining instances, one with a SOCKS5 proxy is preferred.
    """
    modes = [
        mode_of(argv)
        for pid, argv in inspection.processes()
        if os.path.basename(argv[0]) == "tailscaled"
        and not argv[0].startswith(BASE + "/")
        # Tailscale SSH starts such a child for each session.
        and argv[1:2] != ["be-child"]
        and not is_in_container(pid)
    ]
    if device and device["tun"] and address in device["addresses"]:
        modes = [mode for mode in modes if not mode["userspace"]]
    return max(modes, key=lambda mode: mode["socks"] is not None) if modes else None
