"""Fetches from the URL in `p2p:source`, even if the host's git config would rewrite that URL."""

from __future__ import annotations

import os
import re
import shlex

from agent.git import git
from agent.journal import Failed
from agent.paths import CACHE
from agent.system import files, git_token, logins

# git rewrites a URL only once, so fetching through this alias bypasses the host's `insteadOf`.
ALIAS = "p2p-fleet-source:"
SERVER_HOME = CACHE + "/git-server"
LOCKS = ("shallow.lock", *git.REF_LOCKS)
ALL_REFSPECS = (
    "+refs/heads/*:refs/remotes/p2p-fleet/*",
    "+refs/tags/*:refs/remotes/p2p-fleet/p2p-fleet-tags/*",
)
# Deepening makes git contact the server even for a commit that it already has.
DEEPEN = ("--deepen=1",)
# This is git's default for `gc.autoPackLimit`.
MAX_PACKS = 50


def host_of(url: str) -> str:
    """Returns the host name in a repository's URL, or "" for a local path."""
    found = re.match(r"\w[\w+.-]*://(?:[^/]*@)?(\[.*?\]|[^/:]*)|(?:[^/:]*@)?([^/:]+):", url)
    return (found.group(1) or found.group(2) or "").lower() if found else ""


def local_options(url: str) -> list[str]:
    """Allows a fetch from another user's local repository. Old gits need a config file for it."""
    if host_of(url):
        return []
    files.make_dirs(SERVER_HOME)
    files.write(SERVER_HOME + "/.gitconfig", b"[safe]\n\tdirectory = *\n")
    return [f"--upload-pack=HOME={shlex.quote(SERVER_HOME)} GIT_NO_LAZY_FETCH=1 git upload-pack"]


def ask_for(repository: git.Repository, url: str, commit: str) -> None:
    """Fetches a commit again, so that local_commits.py can tell whether the server has it."""
    if repository.is_shallow():
        fetch(repository, url, commit, DEEPEN)
    else:
        fetch(repository, url, None, ())


def fetch(repository: git.Repository, url: str, commit: str | None, depth: tuple[str, ...]) -> None:
    """
    Fetches a commit, or all refs if it is None. The literal URL is tried first. The host's
    rewritten URL is tried next, but only if it names the same server, as when it adds credentials.
    """
    rewritten = repository.run("ls-remote", "--get-url", url)[1].strip()
    if rewritten == url or "=" in url:
        check(*attempt(repository, url, commit, depth))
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
        check(code, output)
    except Failed as error:
        hint = f"; the host's insteadOf, to {server}, is ignored: put that address in p2p:source"
        raise Failed(str(error) + (hint if server else "")) from None


def refused_token(output: str) -> str | None:
    """Says which token to replace, or returns None if git has failed for another reason."""
    place = "in p2p:source.repository" if logins.of("source.repository") else "on the host"
    return git_token.explain(output, f"replace it {place}")


def check(code: int, output: str) -> None:
    """Raises Failed if the fetch has failed."""
    if code and (refusal := refused_token(output)):
        raise Failed(refusal)
    git.checked(code, output)


def attempt(
    repository: git.Repository,
    url: str,
    commit: str | None,
    depth: tuple[str, ...],
    alias: str = "",
) -> tuple[int, str]:
    packs = files.matching(repository.git_folders()[-1] + "/objects/pack/*.pack")
    gc_options = () if len(packs) >= MAX_PACKS else ("--no-auto-gc",)
    args = ("fetch", "--progress", "--no-tags", *gc_options, *local_options(url))
    if commit:
        code, output = repository.write(LOCKS, *args, *depth, alias or url, commit)
        # Do not retry a refused token: git has erased it, and would only report a missing login.
        if code <= 0 or git_token.refusal_in(output):
            return code, output
        if depth == DEEPEN and "not our ref" in output:
            return 0, ""
    # Some servers refuse to send a single commit by its ID; then everything is fetched.
    return repository.write(LOCKS, *args, alias or url, *ALL_REFSPECS)
