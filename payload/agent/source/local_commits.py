"""Finds unpushed commits in the checkout, which deploying another commit would leave behind."""

from __future__ import annotations

import re

from agent.git import git
from agent.release import history, versions
from agent.system import files

# Matches the reflog entries of clones and fast-forward pulls, whose commits exist elsewhere.
PULLED = re.compile(r"^\w+ (\w+) [^\t\n]*\t(?:clone: |pull\b.*: [Ff]ast-forward$)", re.MULTILINE)


def known_elsewhere(repository: git.Repository) -> set[str]:
    """Returns commits that exist elsewhere, because they were deployed or fetched."""
    git_dir, common_dir = repository.git_folders()[0], repository.git_folders()[-1]
    found = versions.commits() | {entry.get("commit") or "" for entry in history.fact()}
    for path in (git_dir + "/FETCH_HEAD", common_dir + "/shallow"):
        found.update(line.partition("\t")[0] for line in files.text_of(path).splitlines())
    found.update(PULLED.findall(files.text_of(git_dir + "/logs/HEAD")))
    return set(filter(git.is_id, found))


def find(repository: git.Repository, head: str, known: set[str]) -> list[str]:
    """Returns unpushed commits, newest first, except those saved on a `p2p-saved-…` branch."""
    if head in known:
        return []
    text = "".join(f"^{commit}\n" for commit in known).encode()
    exclusions = ("--not", "--remotes", f"--branches={git.SAVED}*")
    args = ("rev-list", "--ignore-missing", "--stdin", head, *exclusions, "--")
    return repository.must(*args, stdin=text).split()


def describe(repository: git.Repository, commits: list[str]) -> str:
    newest = commits[0][:12]
    more = f" and {len(commits) - 1} before it" if commits[1:] else ""
    return (
        f"{repository.path} has the local commit {newest}{more}, which no other repository is "
        "known to have; push it to the repository of p2p:source, or run "
        f"`git branch {git.SAVED}{newest}` there to keep it and release without it"
    )
