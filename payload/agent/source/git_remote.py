"""Fetches from the address that `p2p:source` names, whatever the host's git would make of it."""

from __future__ import annotations

import os
import re
import shlex

from agent.journal import Failed
from agent.paths import CACHE
from agent.source import git
from agent.system import files

# git rewrites an address only once, so no `insteadOf` of the host applies to what this stands for.
ALIAS = "p2p-fleet-source:"
SERVER_HOME = CACHE + "/git-server"
LOCKS = ("shallow.lock", *git.REF_LOCKS)


def host_of(url: str) -> str:
    """Empty for a path."""
    found = re.match(r"\w[\w+.-]*://(?:[^/]*@)?(\[.*?\]|[^/:]*)|(?:[^/:]*@)?([^/:]+):", url)
    return (found.group(1) or found.group(2) or "").lower() if found else ""


def local_options(url: str) -> list[str]:
    """A repository on this host may have another owner. Old gits allow that only in a file."""
    if host_of(url):
        return []
    files.make_dirs(SERVER_HOME)
    files.write(SERVER_HOME + "/.gitconfig", b"[safe]\n\tdirectory = *\n")
    return [f"--upload-pack=HOME={shlex.quote(SERVER_HOME)} GIT_NO_LAZY_FETCH=1 git upload-pack"]


def fetch(repository: git.Repository, url: str, commit: str, depth: tuple[str, ...]) -> None:
    """A rewrite by the host is tried second, and only if it keeps the server, as for a login."""
    rewritten = repository.run("ls-remote", "--get-url", url)[1].strip()
    if rewritten == url or "=" in url:
        git.checked(*attempt(repository, url, commit, depth))
        return
    direct = git.Repository(repository.path, repository.owner, [f"url.{url}.insteadOf={ALIAS}"])
    code, output = attempt(direct, url, commit, depth, ALIAS)
    server = host_of(rewritten)
    if code and server and server == host_of(url):
        code, output = attempt(repository, url, commit, depth)
        server = ""
    elif not server:
        server = os.path.normpath(rewritten)
    try:
        git.checked(code, output)
    except Failed as error:
        hint = f"; the host's insteadOf, to {server}, is ignored: put that address in p2p:source"
        raise Failed(str(error) + (hint if server else "")) from None


def attempt(
    repository: git.Repository, url: str, commit: str, depth: tuple[str, ...], alias: str = ""
) -> tuple[int, str]:
    words = ("fetch", "-q", "--no-tags", *local_options(url))
    result = repository.write(LOCKS, *words, *depth, alias or url, commit)
    if result[0] <= 0:
        return result
    # Some servers refuse to send a single commit by its ID; then everything is fetched.
    return repository.write(LOCKS, *words, alias or url, "+refs/heads/*:refs/remotes/p2p-fleet/*")
