"""Secret files, of mode 0600. Reports only the keyed digests that the controller gave, never any content."""
import os
from agent import state
from agent.journal import Failed
from agent.release import release
from agent.services import support
from agent.system import files
from agent.system.shell import account


def write_all(run, spec):
    touched, readers = set(), support.of_secrets()
    undos = {}
    for reader in readers:
        undos.update(support.before_change([reader], reader["manager"], reader["startScript"]))
    drop(run, {one["path"] for one in spec["files"]})
    for one in spec["files"]:
        run.step(one["path"], write, one)
        touched |= {one["path"]} if run.steps[-1]["status"] == "changed" else set()
    for reader in readers:
        support.converge(run, reader, touched, undos)
    support.forget(run, undos)


def drop(run, wanted):
    """Removes all other secret files. A token file that the current release uses is removed together with the release."""
    # A daemon that restarts during a rotation needs the token file of its release.
    kept = wanted | set(release.tokens_in_use())
    for path in sorted(set(state.load()["secrets"]) - kept):
        run.step(path + " removal", remove, path)
    # The run says at its end which of these files the daemon waits for. A rollback may come before that.
    if state.load().get("wantedSecrets") != sorted(wanted):
        state.update(wantedSecrets=sorted(wanted), awaitedSecrets=None)


def write(one):
    data = one["content"].encode()
    result = files.put(one["path"], data, "0600", one["owner"])
    check_private(one["path"], one["owner"])
    memory = state.load()
    before = memory["secrets"].get(one["path"], {}).get("digest", "none")
    if result is None and before == one["digest"]:
        return None
    memory["secrets"][one["path"]] = {"digest": one["digest"], "sha256": files.sha(data)}
    state.save(memory)
    return before, one["digest"]


def check_private(path: str, owner: str) -> None:
    """A secret does not stay on a volume that ignores its mode or owner."""
    info = os.stat(path)
    if info.st_mode & 0o077 or info.st_uid != account(owner).pw_uid:
        files.put_back(path) or files.remove_tree(path)
        raise Failed("the volume of %s ignores modes or owners, so a secret is not safe there; put that folder on a disk" % os.path.dirname(path))


def remove(path):
    """Removes a secret that this host no longer gets, such as the shared entry's on a former voter."""
    memory = state.load()
    memory["secrets"].pop(path, None)
    state.save(memory)
    return files.put_back(path)
