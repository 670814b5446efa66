"""Writes files atomically. Files that were there before us are kept, and restored when the host leaves."""
import hashlib, json, os, pwd, stat
from agent import state
from agent.journal import Failed, warn
from agent.paths import BASE, LOG_DIR, MARK, STATE
from agent.system import modes
from agent.system.accounts import account
from forwarder import atomic

# Ends the name of a backup that is a hard link.
LINKED = ".p2p-original"
# In the name of a copied backup, this precedes the start of its digest. Backups from before 0.9.0 have none.
DIGEST = ".sha256-"


def sha(data):
    return hashlib.sha256(data).hexdigest()


def digest_of(value):
    """The controller's `shortDigest`."""
    return sha(json.dumps(value, sort_keys=True, separators=(",", ":"), ensure_ascii=False).encode())[:16]


def read(path):
    """Content, or None when there is no such file."""
    try:
        with open(path, "rb", 0) as stream:
            return stream.read()
    except (FileNotFoundError, NotADirectoryError):
        return None


def matching(pattern):
    """Like glob.glob, but only `*` is special, because users' paths may have brackets."""
    import glob
    return glob.glob("*".join(map(glob.escape, pattern.split("*"))))


def text_of(path):
    return (read(path) or b"").decode("utf-8", "replace")


def write(path, data, mode=0o644, owner="root", aside=None):
    """Atomic: readers see the old or the new content. `aside`: the name until then, where other hosts write the same file."""
    aside = aside or "%s.p2p-new" % path
    entry = account(owner)
    try:
        handle = os.open(aside, os.O_WRONLY | os.O_CREAT | os.O_EXCL if not os.path.lexists(aside) else os.O_WRONLY | os.O_TRUNC | os.O_NOFOLLOW, 0o600)
    except PermissionError as error:
        raise refusal(path, error)
    try:
        with open(handle, "wb") as stream:
            stream.write(data)
            stream.flush()
            modes.apply(stream.fileno(), mode, entry.pw_uid, entry.pw_gid)
            atomic.flush(stream.fileno())
        atomic.rename(aside, path)
    except BaseException:
        if os.path.lexists(aside):
            os.unlink(aside)
        raise
    modes.record(path, mode, entry.pw_uid)


def refusal(path: str, error: OSError) -> OSError:
    remedy = "if this is a network volume, export it with no_root_squash or use another folder"
    return PermissionError(error.errno, "root may not write in %s; %s" % (os.path.dirname(path), remedy))


def owner_name(uid):
    try:
        return pwd.getpwuid(uid).pw_name
    except KeyError:
        return str(uid)


def look(path, wanted=None):
    """A file's digest, mode and owner, with its text where the digest differs from the wanted one. None: no such file."""
    try:
        info = os.lstat(path)
    except OSError:
        return None
    kinds = {stat.S_IFREG: "file", stat.S_IFLNK: "link", stat.S_IFDIR: "directory"}
    fact = {"kind": kinds.get(stat.S_IFMT(info.st_mode), "other"), "digest": None}
    mode, uid = modes.effective(path, info)
    fact.update(mode="%04o" % mode, owner=owner_name(uid))
    if fact["kind"] == "file":
        try:
            data = read(path) or b""
        except OSError:
            return fact
        fact["digest"] = sha(data)
        if wanted and wanted != fact["digest"]:
            fact["text"] = data[:4096].decode("utf-8", "replace")
    return fact


def make_dirs(path, owner="root"):
    """Like mkdir -p; records which directories we made."""
    missing = []
    while not os.path.isdir(path):
        missing.append(path)
        path = os.path.dirname(path)
    for path in reversed(missing):
        if not path.startswith((BASE, LOG_DIR)):
            memory = state.load()
            memory["dirs"].append(path)
            state.save(memory)
        try:
            if not os.path.isdir(path):
                os.mkdir(path)
        except PermissionError as error:
            raise refusal(path, error)
        entry = account(owner)
        modes.attempt(os.chown, path, entry.pw_uid, entry.pw_gid)
        atomic.flush_name(path)


def check_replaceable(path: str) -> None:
    """Refuses a link or a folder in the place of one of our files, because it cannot be backed up."""
    if os.path.lexists(path) and not stat.S_ISREG(os.lstat(path).st_mode) and path not in state.load()["originals"]:
        raise Failed("%s is not a plain file, and ours would replace it; move it away" % path)


def remember(path):
    """Backs up a file that may not be ours, before its first change."""
    memory = state.load()
    if path in memory["originals"]:
        return
    original = None
    if os.path.lexists(path):
        check_replaceable(path)
        if MARK not in text_of(path)[:300]:
            os.makedirs(STATE + "/originals", mode=0o700, exist_ok=True)
            original = "%s/originals/%s" % (STATE, sha(path.encode())[:16])
            if os.lstat(path).st_nlink > 1:
                original = link_to(path, original)
            else:
                original = back_up(path, original)
            atomic.flush_all([original])
    memory["originals"][path] = original
    state.save(memory)


def link_to(path: str, backup: str) -> str:
    """Only the file itself, not a copy, comes back as a hard link of its other names. Returns where it is kept."""
    for place in (backup + LINKED, path + LINKED):
        try:
            remove_tree(place)
            os.link(path, place)
            return place
        except OSError:
            continue
    return back_up(path, backup)


def back_up(path: str, stem: str) -> str:
    """Copies a file to a name that has the copy's digest, and returns that name."""
    copy(path, stem)
    backup = stem + DIGEST + sha(read(stem))[:16]
    atomic.publish(stem, backup)
    return backup


def check_backup(path: str, backup: str) -> bool:
    """Returns whether a backup may be restored. One that is known to be damaged is left beside `path`, with a warning."""
    if backup.endswith(LINKED):
        # It changes with the file's other names.
        return True
    data, digest = read(backup), backup.partition(DIGEST)[2]
    if not data and not digest:
        warn("%s is restored as an empty file; if it had content, a power cut has emptied our backup, so restore your own copy" % path)
    # After a power cut, some file systems show unwritten data as zeros.
    if sha(data).startswith(digest) if digest else set(data) != {0}:
        return True
    copy(backup, path + ".p2p-damaged")
    atomic.flush_all([path + ".p2p-damaged"])
    warn("%s is not restored, because our backup is damaged; restore your own copy. What is left is in %s.p2p-damaged" % (path, path))
    return False


def copy(source: str, target: str) -> None:
    """With mode, owner, times and extended attributes, as far as the target's volume takes them."""
    import shutil
    info = os.lstat(source)
    remove_tree(target)
    with open(os.open(target, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "wb") as stream:
        stream.write(read(source))
        stream.flush()
        modes.apply(stream.fileno(), stat.S_IMODE(info.st_mode), info.st_uid, info.st_gid)
        if hasattr(os, "chflags"):
            # On macOS, copystat would pass the descriptor to chflags, which takes only a path.
            modes.attempt(lambda: os.utime(stream.fileno(), ns=(info.st_atime_ns, info.st_mtime_ns)))
        else:
            modes.attempt(shutil.copystat, source, stream.fileno())


def put(path, data, mode="0644", owner="root"):
    """Converges one managed file. None when it was in order, else (before, after)."""
    if isinstance(data, str):
        data = data.encode()
    have = look(path)
    if have and (have["digest"], have["mode"], have["owner"]) == (sha(data), mode, owner):
        return None
    make_dirs(os.path.dirname(path), owner)
    if not path.startswith(BASE):
        remember(path)
    write(path, data, int(mode, 8), owner)
    before = "%s %s %s" % ((have["digest"] or have["kind"])[:12], have["mode"], have["owner"]) if have else "absent"
    return before, "%s %s %s" % (sha(data)[:12], mode, owner)


def in_order(spec):
    have = look(spec["path"])
    return bool(have) and (have["digest"], have["mode"], have["owner"]) == (spec["digest"], spec["mode"], spec["owner"])


def put_spec(spec, data):
    if sha(data) != spec["digest"]:
        raise Failed("content and digest of %s do not match" % spec["path"])
    return put(spec["path"], data, spec["mode"], spec["owner"])


def put_back(path):
    """Restores what was there before us, or removes what is ours."""
    memory = state.load()
    if path not in memory["originals"]:
        return None
    original = memory["originals"][path]
    if not os.path.isdir(os.path.dirname(path)):
        # The whole directory was deleted, so its old files are no longer wanted.
        result = None
    elif original and os.path.exists(original) and check_backup(path, original):
        aside = path + ".p2p-new"
        remove_tree(aside)
        if original.endswith(LINKED):
            os.link(original, aside)
        else:
            copy(original, aside)
        atomic.publish(aside, path)
        result = "ours", "the one from before"
    elif os.path.lexists(path):
        os.unlink(path)
        atomic.flush_name(path)
        result = "present", "absent"
    else:
        result = None
    del memory["originals"][path]
    state.save(memory)
    if original and original.endswith(LINKED):
        remove_tree(original)
        remove_tree(path + ".p2p-new")
    return result


def remove_tree(path):
    import shutil
    if not os.path.lexists(path):
        return None
    if os.path.isdir(path) and not os.path.islink(path):
        shutil.rmtree(path)
    else:
        os.unlink(path)
    atomic.flush_name(path)
    return "present", "absent"
