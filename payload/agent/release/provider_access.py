"""
Keeps a rollback from changing the daemon's access to cloud providers' commands and API keys, with
which it could rent or destroy machines. Access is withheld by stub commands on PATH and by blank
keys (components/features/credentials/providerAccess/part.ts).
Example: A had the key for Vast.ai, and B withholds it. After a rollback, A runs without the key.
Rules: payload/agent/release/README.md
"""

from __future__ import annotations

import os
import re

from agent.machine import inspection
from agent.paths import BASE

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# The folder with the stub commands.
STAND_INS = BASE + "/no-providers"
# components/ringrift/providers.ts has the same keys.
API_KEYS = ("HCLOUD_TOKEN", "LAMBDA_API_KEY", "RUNPOD_API_KEY", "VAST_API_KEY", "VULTR_API_KEY")
# Services get this invalid key, because the training loop replaces an empty key with a saved one.
NO_KEY_FOR_LOOP = "withheld-by-p2p-fleet"
RENTING_KEY = re.compile(rb"""^[ \t]*LAMBDA_API_KEY[ \t]*=[ \t"']*[^\s"']""", re.MULTILINE)


def has_renting_key(ai_service_path: str | None) -> bool:
    """Tells whether the daemon has the API key for renting machines, without revealing it."""
    path = f"{ai_service_path}/.env.local"
    return os.path.isfile(path) and bool(RENTING_KEY.search(inspection.quiet_read(path) or b""))


def withholds(release: dict[str, Any]) -> bool:
    return STAND_INS in release["launch"]["environment"].get("PATH", "").split(":")


def carry(release: dict[str, Any], source: dict[str, Any]) -> dict[str, Any]:
    """Returns `release`, the rollback's target, with the access of `source`, the current one."""
    env, source_env = (one["launch"]["environment"] for one in (release, source))
    # A key that is no longer among the secret variables has to be blanked again.
    is_blank_missing = any(source_env.get(key) == "" and key not in env for key in API_KEYS)
    if withholds(release) == withholds(source) and not (withholds(source) and is_blank_missing):
        return release
    folders = [one for one in env.get("PATH", "").split(":") if one != STAND_INS]
    if withholds(source):
        keys = [key for key in API_KEYS if source_env.get(key) == "" and not env.get(key)]
        environment = {**env, **dict.fromkeys(keys, "")}
        folders.insert(source_env["PATH"].split(":").index(STAND_INS), STAND_INS)
    else:
        keys = []
        environment = {key: value for key, value in env.items() if value or key not in API_KEYS}
    environment["PATH"] = ":".join(folders)
    result = dict(release, launch=dict(release["launch"], environment=environment))
    if "services" in release:
        result["services"] = [with_keys_withheld(one, keys) for one in release["services"]]
    return result


def with_keys_withheld(service: dict[str, Any], keys: list[str]) -> dict[str, Any]:
    program = service["program"]
    # Such a service puts the stubs on its own PATH, whatever the daemon has, so it is unchanged.
    if STAND_INS in program["argv"]:
        return service
    env = {key: value for key, value in program["environment"].items() if value != NO_KEY_FOR_LOOP}
    withheld = {key: NO_KEY_FOR_LOOP for key in keys if not env.get(key)}
    return dict(service, program=dict(program, environment={**env, **withheld}))
