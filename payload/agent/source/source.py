"""Fetches the wanted commit; `activate` checks it out. Never overwrites local changes."""
import os
from agent import state
from agent.journal import Failed, Held
from agent.paths import CURRENT
from agent.release import versions
from agent.source import checkout, git, git_remote, next_source
from agent.system import files, packages


def converge(spec, mirror, has_requirements_file=False):
    if not packages.which("git"):
        packages.install(["git"], mirror)
    path, wanted = spec["path"], spec["commit"]
    repository = git.at(path, spec["owner"])
    finish_checkout(repository)
    have = repository.head() if os.path.lexists(repository.path + "/.git") else None
    if have == wanted:
        return None
    if have and checkout.has_local_changes(repository):
        raise Held("%s has local changes at %s; commit or discard them first" % (path, have[:12]))
    if not have:
        if os.path.isdir(path) and os.listdir(path) and not os.path.isdir(path + "/.git"):
            raise Held("%s is not empty and not a checkout; move it away, or remove p2p:source" % path)
        files.make_dirs(path, spec["owner"])
        repository.init()
    repository.remember()
    fetch(repository, spec["repository"], wanted, have)
    repository.keep({wanted, have or wanted, *versions.commits()})
    checkout.check(repository, have, wanted)
    if have and os.path.lexists(CURRENT):
        next_source.export(repository, have, wanted, has_requirements_file)
        return have[:12], wanted[:12] + " is fetched"
    # No daemon of ours runs from these files.
    state.update(firstCheckout={"path": repository.path, "old": have, "new": wanted})
    finish_checkout(repository)
    return (have[:12] if have else "none"), wanted[:12]


def fetch(repository: git.Repository, url: str, commit: str, have: "str | None") -> None:
    # An interrupted fetch may have left the commit without all that belongs to it.
    if repository.run("rev-list", "--objects", "--quiet", commit, "--not", "--all")[0] == 0:
        return
    is_complete = have and not os.path.exists(repository.git_folders()[-1] + "/shallow")
    depth = () if is_complete else ("--depth", "1")
    git_remote.fetch(repository, url, commit, depth)
    if not repository.has(commit):
        raise Failed("the repository has no commit %s" % commit)


def finish_checkout(repository: git.Repository) -> None:
    """Makes the checkout that needs no restart, also after an interruption."""
    record = state.load().get("firstCheckout")
    if not record:
        return
    if record["path"] == repository.path and repository.has(record["new"]):
        checkout.move(repository, record["old"], record["new"])
    state.update(firstCheckout=None)


def remove_refs() -> "tuple | None":
    """The checkout stays at its commit."""
    gone = []
    for path, owner in state.load().get("checkouts", {}).items():
        if os.path.lexists(path + "/.git") and packages.which("git"):
            repository = git.Repository(path, owner)
            refs = repository.refs(git.REFS, "refs/remotes/p2p-fleet/")
            repository.update_refs(["delete " + ref for ref in refs])
            gone += refs
    return ("%d refs" % len(gone), "removed") if gone else None
