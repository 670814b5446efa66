"""
Identifies a release's settings: all but its commit, and what leadership.py carries. `settingsOf` in
components/host/carried.ts gives the same digests.
Example: a rollback has left a release with STEP=2. After a move of the leader, the wanted release
has another digest, but the same settings, and so is still the withdrawn one.
Rules: payload/agent/release/README.md
"""

from __future__ import annotations

from agent.release import leadership, provider_access, release
from agent.release.launcher import NEWER_FLAG
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from agent.release.content import Service


def of(content: dict[str, Any]) -> list[str]:
    """Returns one digest, and for a leader a second one, of the services that only it runs."""
    launch, services = content["launch"], content.get("services", [])
    argv = launch["argv"][leadership.daemon_at(launch["argv"]) :]
    argv = leadership.without_option(argv, "--peers")
    dropped = (NEWER_FLAG, leadership.REQUIRE_AUTH)
    own = [
        [
            word
            for before, word in zip(["", *argv], argv)
            if word not in dropped and before != "--relay-peers"
        ],
        own_variables(launch["environment"]),
        launch.get("workingDirectory"),
        [content.get(key) for key in ("manager", "user", "startScript", "service")],
        [outline(one) for one in services if not leadership.is_leader_only(one)],
    ]
    of_leader = [outline(one) for one in services if leadership.is_leader_only(one)]
    parts = [own, of_leader] if leadership.leads(content) else [own]
    return [files.digest_of(part) for part in parts]


def of_stored(digest: str | None) -> list[str] | None:
    return of(release.load(digest)) if digest and release.gives_its_name(digest) else None


def are_same(one: list[str] | None, other: list[str] | None) -> bool:
    return bool(one and other) and all(a == b for a, b in zip(one or [], other or []))


def own_variables(environment: dict[str, str]) -> dict[str, str]:
    carried = (*leadership.VARIABLES, leadership.SEEDS, release.COMMIT)
    withheld = ("", provider_access.NO_KEY_FOR_LOOP)
    return {
        name: value.replace(provider_access.STAND_INS + ":", "")
        for name, value in environment.items()
        if name not in carried and not (name in provider_access.API_KEYS and value in withheld)
    }


def outline(service: Service) -> list[object]:
    program = service["program"]
    return [service["service"], dict(program, environment=own_variables(program["environment"]))]
