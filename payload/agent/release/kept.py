"""
A run may hold a host's wanted release, and still give it a new leader, new voters or new secrets.
This turns the input of such an `activate` into one for the release that the host runs.
Example: B is withdrawn but still pinned, and h2 is to lead. h2 restarts with A, as the leader.
Rules: payload/agent/release/README.md
"""

from __future__ import annotations

from agent import state
from agent.journal import Failed
from agent.release import leadership, release
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# A daemon that listens on every address is asked on the loopback.
LOOPBACK = {"0.0.0.0": "127.0.0.1", "::": "::1"}


def spec_of(wanted: dict[str, Any]) -> dict[str, Any]:
    good = state.load()["good"]
    if not good or not release.gives_its_name(good):
        raise Failed("the wanted release is held, and no intact one is here that could be kept")
    content = leadership.carry(release.load(good), wanted["release"])
    # The held settings may have another address or port.
    address, port = (
        leadership.value_of(content["launch"]["argv"], option) for option in ("--host", "--port")
    )
    health = wanted["health"]
    if address and port:
        health = dict(health, address=LOOPBACK.get(address, address), port=int(port))
    of_deploy = ("daemonPaths", "deploy", "verdicts", "trial")
    spec = {key: value for key, value in wanted.items() if key not in of_deploy}
    digest = files.digest_of(content)
    return dict(spec, release=content, digest=digest, health=health, takeover=False)
