"""Fetches the wanted commit; `activate` checks it out. Never overwrites local changes."""
import os
from agent import state
from agent.git import access, checkout, differences, git, git_damage, git_remote, lfs, next_source
from agent.journal import Failed, Held, say
from agent.paths import CURRENT
from agent.release import versions
from agent.source import local_commits, obstacles
from agent.system import files, packages
from agent.takeover import succession


def converge(spec, mirror, has_requirements_file=False, note=say):
    if not packages.which("git"):
        packages.install(["git"], mirror)
    path, wanted = spec["path"], spec["commit"]
    repository = git.at(path, spec["owner"])
    finish_checkout(repository)
    have = repository.head() if os.path.lexists(repository.path + "/.git") else None
    good = versions.commit_of(state.load()["good"])
    if have == wanted:
        # After a pull by hand nothing moves, unless the release fails.
        if good not in (None, wanted):
            obstacles.check(repository, have, wanted, good)
        return None
    if not have:
        git.check_new_checkout(path)
        files.make_dirs(path, spec["owner"])
        repository.init()
    obstacles.hold_for(access.of_git(repository) + access.of_room(repository, []))
    repository.remember()
    known = local_commits.known_elsewhere(repository) | {wanted}
    fetch(repository, spec["repository"], wanted, have)
    repository.keep({wanted, have or wanted}, versions.commits())
    if have:
        check_commits(repository, spec["repository"], have, known)
    obstacles.check(repository, have, wanted, good)
    submodules = differences.submodules(repository, have, wanted)
    if submodules:
        note("submodules are left out of the release: " + access.listed(submodules))
    pointers = lfs.pointers(repository, have, wanted)
    if pointers:
        note("git-lfs is not set up, so these files are only pointers: %s; install it, then run `git lfs install` and `git lfs pull` in the checkout" % access.listed(pointers))
    is_in_use = have and (os.path.lexists(CURRENT) or succession.first_daemon())
    if is_in_use:
        next_source.export(repository, have, wanted, has_requirements_file)
    obstacles.hold_for(obstacles.of_room(repository, have, wanted))
    if is_in_use:
        return have[:12], wanted[:12] + " is fetched"
    # No daemon runs from these files.
    state.update(firstCheckout={"path": repository.path, "old": have, "new": wanted})
    finish_checkout(repository)
    return (have[:12] if have else "none"), wanted[:12]


def check_commits(repository: git.Repository, url: str, have: str, known: set) -> None:
    """The server is asked only about a commit that the host's own records do not explain."""
    if not local_commits.find(repository, have, known):
        return
    git_remote.ask_for(repository, url, have)
    commits = local_commits.find(repository, have, known | local_commits.known_elsewhere(repository))
    if commits:
        raise Held(local_commits.describe(repository, commits))


def fetch(repository: git.Repository, url: str, commit: str, have: "str | None") -> None:
    # An interrupted fetch may have left the commit without all that belongs to it.
    if repository.keeps(commit) or repository.has_whole(commit):
        return
    is_complete = have and not repository.is_shallow()
    depth = () if is_complete else ("--depth", "1")
    git_remote.fetch(repository, url, commit, depth)
    if commit not in files.text_of(repository.git_folders()[0] + "/FETCH_HEAD") and not repository.has(commit):
        raise Failed("the repository has no commit %s" % commit)


def finish_checkout(repository: git.Repository) -> None:
    """Makes the checkout that needs no restart, also after an interruption."""
    record = state.load().get("firstCheckout")
    if not record:
        return
    if record["path"] == repository.path and repository.has(record["new"]):
        index = repository.git_folders()[0] + "/index"
        if not record["old"] and files.read(index) == b"":
            # Before 2.36, git names its first index before that is flushed.
            os.unlink(index)
        checkout.move(repository, record["old"], record["new"])
        checkout.forget(repository)
    state.update(firstCheckout=None)


def remove_refs() -> "tuple | None":
    """The checkout stays at its commit."""
    gone = []
    for path, owner in state.load().get("checkouts", {}).items():
        if os.path.lexists(path + "/.git") and packages.which("git"):
            repository = git.Repository(path, owner)
            git_damage.repair(repository)
            refs = repository.refs(git.REFS, git.REMOTE_REFS)
            repository.update_refs(["delete " + ref for ref in refs])
            gone += refs
    return ("%d refs" % len(gone), "removed") if gone else None
