"""Looks up the host's users."""

from __future__ import annotations

import pwd

from agent.journal import Failed


def account(name: str) -> pwd.struct_passwd:
    try:
        return pwd.getpwnam(name)
    except KeyError:
        raise Failed(f"user {name} does not exist here") from None
