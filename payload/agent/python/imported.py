"""Remembers the files from which the daemon's packages were imported. To compare them takes a fraction of the time of the import."""
import json, os
from agent.paths import STATE
from agent.system import files

RECORD = STATE + "/imported.json"
# A record of the first format lacks the shared libraries, and must not count.
FORMAT = 2


def stamp(path: str, *fields: str) -> list:
    try:
        info = os.stat(path)
    except OSError:
        return []
    return [getattr(info, "st_" + field) for field in fields]


def folders_above(paths: list) -> list:
    found = set()
    # One file of each folder is enough, and `dirname` is slow.
    for path in {path.rpartition("/")[:2]: path for path in paths}.values():
        while os.path.dirname(path) not in found:
            path = os.path.dirname(path)
            found.add(path)
    return sorted(found)


def fingerprint(spec: dict, paths: list) -> str:
    """The kernel sets ctime at every change, also of the mode, and of a folder's entries. Of the folders above, only the rights count."""
    contents = [stamp(path, "ino", "size", "ctime_ns") for path in paths]
    rights = [stamp(path, "mode", "uid", "gid") for path in folders_above(paths)]
    return files.digest_of([FORMAT, spec, contents, rights])


def remember(spec: dict, used: list, places: list) -> None:
    """`used`: files that the interpreter has loaded. `places`: where it looks for packages."""
    start_files = [path for place in places for path in files.matching(place + "/*.pth")]
    packages = [os.path.dirname(path) for path in used if path.endswith("/__init__.py")]
    paths = sorted({*used, *places, *start_files, *packages})
    files.write(RECORD, json.dumps([paths, fingerprint(spec, paths)]).encode(), 0o600)


def forget() -> None:
    files.remove_tree(RECORD)


def is_unchanged(spec: dict) -> bool:
    try:
        paths, known = json.loads(files.text_of(RECORD))
        return fingerprint(spec, paths) == known
    except (TypeError, ValueError):
        return False
