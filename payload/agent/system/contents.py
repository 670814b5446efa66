"""Long file contents that were staged with the agent, by digest, and manual edits of files made from them."""
import binascii, json, os, zlib
from agent import state
from agent.journal import Failed
from agent.paths import CONTENTS
from agent.system import files

MOST_LINES, MOST_COMPARED = 40, 4000


def place(digest):
    return "%s/%s" % (CONTENTS, digest)


def keep(digest, packed):
    """Base64 of zlib, as received."""
    data = zlib.decompress(binascii.a2b_base64(packed))
    if not files.sha(data).startswith(digest):
        raise Failed("content and digest %s do not match" % digest)
    if files.read(place(digest)) == data:
        return None
    files.make_dirs(CONTENTS)
    # The inventory says how to log in to every host.
    os.chmod(CONTENTS, 0o700)
    files.write(place(digest), data, 0o600)
    return "absent", digest[:12]


def receive(enclosed: dict) -> None:
    """Keeps the contents that came with a command, in place of those of earlier commands."""
    prune(enclosed)
    for digest, packed in enclosed.items():
        keep(digest, packed)


def put(spec):
    """Data of a managed file: its text is in the spec, or was staged."""
    if "text" in spec:
        return files.put_spec(spec, spec["text"].encode())
    if spec.get("yields") and is_foreign(spec["path"], spec["digest"]):
        return None
    data = files.read(place(spec["digest"]))
    # A run sends no content that the file has already. Its mode or its owner may still be wrong.
    if data is None and (files.look(spec["path"]) or {}).get("digest") == spec["digest"]:
        return files.put_spec(spec, files.read(spec["path"]) or b"")
    if data is None:
        raise Failed("the content of %s was not staged" % spec["path"])
    result = files.put_spec(spec, data)
    memory = state.load()
    before = memory["placed"].get(spec["path"])
    if before != spec["digest"]:
        memory["placed"][spec["path"]] = spec["digest"]
        if spec.get("yields"):
            memory["yields"] = sorted({spec["path"], *memory.get("yields", [])})
        state.save(memory)
        if before and before not in memory["placed"].values():
            files.remove_tree(place(before))
    return result


def is_foreign(path, wanted=None):
    """True for a file that is not ours, or was edited since we wrote it: a spec with `yields` does not overwrite it."""
    have = files.look(path)
    return bool(have) and have["digest"] not in (wanted, state.load()["placed"].get(path, ""))


def ours() -> list:
    """Paths of the files that are made from staged contents, except those that somebody has taken over."""
    memory = state.load()
    return [path for path in memory["placed"] if not (path in memory.get("yields", []) and is_foreign(path))]


def put_back(path):
    """Like files.put_back, but an edited file whose spec has `yields` stays."""
    if path in state.load().get("yields", []) and is_foreign(path):
        return None
    return files.put_back(path)


def put_text(path, text, mode, earlier):
    """
    Like files.put. A file with the text of an earlier agent version gets the new text for the service's next start. This
    does not count as a change, so the running process is not restarted.
    """
    is_earlier = files.text_of(path) in versions(earlier)
    result = files.put(path, text, mode)
    return None if is_earlier else result


def versions(earlier: "str | tuple | None") -> tuple:
    """The texts of earlier agent versions: none, one or several."""
    return (earlier,) if isinstance(earlier, str) else earlier or ()


def complete(spec):
    """The whole spec, which was staged: a command's input has its short form."""
    if "details" not in spec:
        return spec
    data = files.read(place(spec["details"]))
    if data is None:
        raise Failed("the details of what to do were not staged")
    # An auth key is not among what was staged.
    return dict(spec, **json.loads(data))


def forget(spec):
    """Removes what was staged for one command, because it has secrets."""
    if "details" in spec:
        files.remove_tree(place(spec["details"]))


def alteration(path, text, mode="0644", owner="root", earlier=None):
    """How a file whose text the agent knows differs from it; None if it has the text of this or an earlier agent version."""
    have = files.look(path) or {"kind": "absent"}
    drift = {"what": path, "want": "as written"}
    if have["kind"] != "file":
        return dict(drift, **{"is": have["kind"]}, **({"fault": "missing"} if have["kind"] == "absent" else {}))
    if have["digest"] not in [files.sha(one.encode()) for one in (text, *versions(earlier))]:
        return dict(drift, **{"is": "edited", "detail": edits(files.text_of(path), text)})
    if (have["mode"], have["owner"]) != (mode, owner):
        return {"what": path + " mode", "want": "%s %s" % (mode, owner), "is": "%(mode)s %(owner)s" % have}
    return None


def prune(wanted):
    """Removes all other contents, but for those that files were made from, which show later edits."""
    wanted = {*wanted, *state.load()["placed"].values()}
    gone = [name for name in os.listdir(CONTENTS) if name not in wanted] if os.path.isdir(CONTENTS) else []
    for name in gone:
        files.remove_tree(place(name))
    return ("%d contents" % len(gone), "removed") if gone else None


def look(path, wanted):
    """The file's state; where it differs from the spec, also the content it was made from and the edits since."""
    fact = files.look(path)
    if not fact or fact["digest"] in (None, wanted):
        return fact
    made_from = state.load()["placed"].get(path)
    data = files.read(place(made_from)) if made_from else None
    if data is not None and files.sha(data) == made_from:
        fact["madeFrom"] = made_from
        if fact["digest"] != made_from:
            fact["edits"] = edits(files.text_of(path), data.decode("utf-8", "replace"))
    return fact


def edits(have, want):
    """Lines as `-is` and `+want`, without context."""
    have, want = have.splitlines(), want.splitlines()
    shorter = min(len(have), len(want))
    head = next((i for i in range(shorter) if have[i] != want[i]), shorter)
    tail = next((i for i in range(shorter - head) if have[-1 - i] != want[-1 - i]), shorter - head)
    have, want = have[head:len(have) - tail], want[head:len(want) - tail]
    if len(have) + len(want) > MOST_COMPARED:
        return "%d lines in place of %d" % (len(have), len(want))
    import difflib
    lines = []
    for tag, a, b, c, d in difflib.SequenceMatcher(None, have, want, False).get_opcodes():
        if tag != "equal":
            lines += ["-" + line[:200] for line in have[a:b]] + ["+" + line[:200] for line in want[c:d]]
    more = len(lines) - MOST_LINES
    return "\n".join(lines[:MOST_LINES] + ["\u2026 %d more lines" % more] * (more > 0))
