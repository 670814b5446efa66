"""
A release also says who leads, but a rollback must never change that. So this copies the leader
settings from one release to another. components/fleet/leader/part.ts and hosts/plan/environment.ts
render these settings.
Example: h1 led with A, and h2 leads since B. After a rollback, h1 runs A as a follower. With A's
own settings, it would be a second leader.
Rules: components/fleet/leader/README.md
"""

from __future__ import annotations

import re

from agent.paths import BASE, PYTHON
from agent.release import provider_access
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

FLAG = "RINGRIFT_IS_COORDINATOR"
LEADER = "P2P_FLEET_LEADER"
NODE_CONF = "/etc/ringrift/node.conf"
NODE_CONF_LINE = re.compile(r"^(IS_COORDINATOR|COORDINATOR_URL)=.*$", re.MULTILINE)
RUNNER = BASE + "/service-runner.py"


def leads(release: dict[str, Any]) -> bool:
    return bool(release["launch"]["environment"].get(FLAG) == "true")


def without_leader_name(release: dict[str, Any]) -> dict[str, Any]:
    """Drops the variable with the leader's name, whose only purpose is to trigger restarts."""
    launch = release["launch"]
    if LEADER not in launch.get("environment", {}):
        return release
    environment = {name: value for name, value in launch["environment"].items() if name != LEADER}
    return dict(release, launch=dict(launch, environment=environment))


def carry(release: dict[str, Any], source: dict[str, Any]) -> dict[str, Any]:
    """Returns `release` with the leader settings and the leader-only services of `source`."""
    release = provider_access.carry(release, source)
    result = dict(release, launch=carry_launch(release["launch"], source["launch"]))
    result["files"] = [carry_node_conf(one, source) for one in release["files"]]
    services = {one["name"]: one for one in release.get("services", [])}
    if leads(release) != leads(source):
        merged = [
            *(one for one in source.get("services", []) if is_leader_only(one)),
            *(one for one in services.values() if not is_leader_only(one)),
        ]
        services = {one["name"]: one for one in merged}
        runners = [one for one in release["files"] + source["files"] if one["path"] == RUNNER]
        others = [one for one in result["files"] if one["path"] != RUNNER]
        result["files"] = others + (runners[:1] if services else [])
    result.pop("services", None)
    if services:
        result["services"] = [with_digest(services[name], result) for name in sorted(services)]
    return result


def carry_launch(launch: dict[str, Any], source: dict[str, Any]) -> dict[str, Any]:
    environment = {
        **{key: value for key, value in launch["environment"].items() if key not in (FLAG, LEADER)},
        **{key: value for key, value in source["environment"].items() if key in (FLAG, LEADER)},
    }
    wrapper = source["argv"][: daemon_at(source["argv"])]
    daemon = launch["argv"][daemon_at(launch["argv"]) :]
    return dict(launch, argv=wrapper + daemon, environment=environment)


def daemon_at(argv: list[str]) -> int:
    """Returns the index of the daemon's command in argv. On a leader, a wrapper precedes it."""
    return max((index for index, word in enumerate(argv) if word == PYTHON), default=0)


def carry_node_conf(file: dict[str, Any], source: dict[str, Any]) -> dict[str, Any]:
    if file["path"] != NODE_CONF:
        return file
    source_text = "".join(one["text"] for one in source["files"] if one["path"] == NODE_CONF)
    lines = {line[1]: line[0] for line in NODE_CONF_LINE.finditer(source_text)}
    text = NODE_CONF_LINE.sub(lambda line: lines.get(line[1], line[0]), file["text"])
    return dict(file, text=text, digest=files.sha(text.encode()))


def is_leader_only(service: dict[str, Any]) -> bool:
    return "leader" in service["program"]


def with_digest(service: dict[str, Any], release: dict[str, Any]) -> dict[str, Any]:
    """Recomputes a service's digest, as components/host/renderTeamServices.ts does."""
    inputs = {
        "program": service["program"],
        **{key: release[key] for key in ("user", "secrets")},
        **{key: release["launch"][key] for key in ("workingDirectory", "environment")},
    }
    return dict(service, digest=files.digest_of(inputs))
