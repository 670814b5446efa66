"""
Tells whether two commits are the same code for the daemon: whether they are equal in the paths of
the setting p2p:daemonPaths, and in the `named` paths, which the requirements name.
components/host/facts/daemonCode.ts computes the same digest.
"""

from __future__ import annotations

import os
import re

from agent.git import git
from agent.system import files

# These files count wherever they are, because they decide what a checkout or a venv contains.
ALWAYS = re.compile(r"(^|/)(\.gitattributes|[^/]*(requirements|constraints)[^/]*\.txt)$")
LINK_MODE = "120000"


def is_below(path: str, top: str) -> bool:
    return top == "." or (path + "/").startswith(top + "/")


def counts(path: str, paths: list[str]) -> bool:
    """The last entry that covers the path decides. One that begins with `!` leaves it out."""
    covering = [one for one in paths if is_below(path, one.lstrip("!"))]
    return bool(covering) and not covering[-1].startswith("!")


def entries_of(repository: git.Repository, commit: str) -> dict[str, str]:
    """Maps each path of a commit to its line in `git ls-tree`. A missing commit has none."""
    code, output = repository.run("ls-tree", "-r", "-z", "--full-tree", commit)
    return {} if code else {one.partition("\t")[2]: one for one in output.split("\0") if one}


def digest_of(entries: dict[str, str], paths: list[str], named: list[str]) -> str | None:
    """Returns None if the commit lacks one of the paths, which is then probably mistyped."""
    included = [one for one in paths if not one.startswith("!")]
    if not all(any(is_below(path, top) for path in entries) for top in included):
        return None
    paths = paths + named
    lines = [line for path, line in entries.items() if counts(path, paths) or ALWAYS.search(path)]
    return str(files.sha(os.fsencode("\0".join(lines))))[:16]


def link_outside(top: str, entries: dict[str, str], paths: list[str]) -> str | None:
    """Returns a link in the checkout by which the daemon reaches a file that does not count."""
    for path, line in entries.items():
        if line.startswith(LINK_MODE) and counts(path, paths) and os.path.islink(f"{top}/{path}"):
            target = os.path.join(top, os.path.dirname(path), os.readlink(f"{top}/{path}"))
            target = os.path.relpath(target, top)
            reached = (one for one in entries if is_below(one, target) or is_below(target, one))
            if not all(counts(one, paths) for one in reached):
                return path
    return None


def fact(
    repository: git.Repository, running: str | None, wanted: str, paths: list[str], named: list[str]
) -> dict[str, object]:
    """Returns the digests of the running commit and the wanted one, as far as they are known."""
    # After a pull by hand, nobody knows which files the daemon has loaded.
    entries = entries_of(repository, running) if running and repository.head() == running else {}
    # Asking a partial clone for a commit that it lacks would fetch it.
    is_fetched = repository.keeps(wanted)
    return {
        "running": digest_of(entries, paths, named),
        "wanted": digest_of(entries_of(repository, wanted), paths, named) if is_fetched else None,
        "link": link_outside(repository.path, entries, paths + named),
        "named": named,
    }


def is_same(
    repository: git.Repository, running: str, wanted: str, paths: list[str], named: list[str]
) -> bool:
    found = fact(repository, running, wanted, paths, named)
    if found["running"] is None or found["link"] is not None:
        return False
    digest = found["wanted"] or digest_of(entries_of(repository, wanted), paths, named)
    return found["running"] == digest
