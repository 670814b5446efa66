"""Fetches the wanted commit ahead of a run, and reports what it holds for the daemon."""

from __future__ import annotations

from typing import TypedDict

from agent.git import daemon_code, git
from agent.journal import Run
from agent.network import proxy
from agent.source import source
from agent.system import logins


class Source(TypedDict):
    repository: str
    commit: str
    path: str
    owner: str


class Request(TypedDict):
    """Lists the fields that this phase reads. The proxy's settings come with them."""

    source: Source
    logins: list[dict[str, str]]
    daemonPaths: list[str]
    named: list[str]


def fetch(run: Run, request: Request) -> None:
    spec = request["source"]
    logins.use(request["logins"])
    proxy.use_for_downloads(dict(request))
    repository, commit = git.at(spec["path"], spec["owner"]), spec["commit"]
    if run.step("source", source.fetch, repository, spec["repository"], commit, repository.head()):
        entries = daemon_code.entries_of(repository, commit)
        run.more["daemonCode"] = daemon_code.digest_of(
            entries, request["daemonPaths"], request["named"]
        )
