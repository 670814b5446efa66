"""
Keeps the SSH host keys of a container on its persistent volume. The disk may be a new one after the next start,
and a host with a changed key is refused. A script beside the keys restores them. The container's start script calls
it, and other start-up hooks may call it too. Machines with their own init keep their disk and need none of this.
"""
import os
from agent.journal import Run
from agent.machine import inspection, start_scripts, volume
from agent.paths import MARK, START_SCRIPTS
from agent.system import files, modes

SSH = "/etc/ssh"
OPEN, CLOSE = "# >>> ringrift-p2p host keys >>>", "# <<< ringrift-p2p host keys <<<"
FORMAT_1 = "\n".join([
    "#!/bin/sh",
    "# %s: puts the SSH host keys back that this container had on an earlier disk." % MARK,
    'changed=""',
    'for key in "${0%/*}"/ssh/ssh_host_*_key "${0%/*}"/ssh/ssh_host_*_key.pub; do',
    '  [ -f "$key" ] || continue',
    '  mine="/etc/ssh/${key##*/}"',
    '  [ ! -f "$mine" ] || [ "$(cat "$mine")" != "$(cat "$key")" ] || continue',
    '  cp -p "$key" "$mine.p2p-new" && mv "$mine.p2p-new" "$mine" && changed=1',
    "done",
    "# sshd reads them at its start; after SIGHUP it starts anew, and sessions stay.",
    '[ -z "$changed" ] || [ ! -s /run/sshd.pid ] || kill -HUP "$(cat /run/sshd.pid)"',
    "",
])
# The volume may show any mode and owner, and sshd refuses a key that others can read: so these are set, not copied.
RESTORE = "\n".join(FORMAT_1.split("\n")[:4] + [
    '  [ -s "$key" ] || continue',
    '  mine="/etc/ssh/${key##*/}"',
    '  [ ! -L "$mine" ] || mine=$(readlink -f "$mine")',
    '  case "$key" in *.pub) mode=644 ;; *) mode=600 ;; esac',
    '  if [ -f "$mine" ] && [ "$(cat "$mine")" = "$(cat "$key")" ]; then',
    '    [ $mode = 644 ] || [ -z "$(find "$mine" -perm /007)" ] || { chmod 600 "$mine" && changed=1; }',
    '    continue',
    '  fi',
    '  rm -f "$mine.p2p-new"',
    '  (umask 077; cat "$key" > "$mine.p2p-new") && chmod $mode "$mine.p2p-new" && mv "$mine.p2p-new" "$mine" && changed=1',
] + FORMAT_1.split("\n")[8:])
# components/host/notes/volume.ts has the same text.
EXPOSED = (
    "its volume ignores file modes, so others who share the volume can read the SSH host keys and tailnet state in %s: "
    "share it only with machines that you trust"
)
# For a volume that several containers share: each finds its folder by its container name.
CHOICE = "\n".join([
    'own=""',
    'for name in "$RUNPOD_POD_ID" "$VAST_CONTAINERLABEL" "$(uname -n)"; do',
    '  for folder in "${0%/*}" "${0%/*}"/nodes/*; do',
    '    [ -n "$own" ] || [ -z "$name" ] || ! grep -qxF "$name" "$folder/containers" 2>/dev/null || own="$folder"',
    "  done",
    "done",
    '[ -n "$own" ] || exit 0',
    "",
])


def restore(top, text=RESTORE):
    if not volume.is_shared(top):
        return text
    return text.replace('changed=""\n', CHOICE + 'changed=""\n').replace('"${0%/*}"/ssh', '"$own"/ssh')


def write_start(top, node):
    """Checks again after writing: another container may have started or stopped using the volume in the meantime."""
    while True:
        text, aside = restore(top), "%s/start.%s" % (top, node)
        files.write(top + "/start", text.encode(), 0o755, aside=aside)
        if text == restore(top):
            return


def mounted():
    """
    The container's volume: a mount of its own at one of the usual places. None: there is none, or this is a machine,
    which has an init of its own. (What marks a container differs from runtime to runtime, and may be missing.)
    """
    if inspection.init() not in ("none", "supervisord"):
        return None
    fields = [line.split() for line in files.text_of("/proc/self/mountinfo").splitlines()]
    mounts = [field[4] for field in fields if len(field) > 4]
    return next((top for place, top in zip(volume.PLACES, volume.tops()) if place in mounts), None)


def keys(where):
    """{file name: content} of host keys."""
    try:
        names = [name for name in os.listdir(where) if name.startswith("ssh_host_") and name.endswith(("_key", "_key.pub"))]
    except OSError:
        return {}
    return {name: files.read("%s/%s" % (where, name)) for name in sorted(names)}


def block(folder):
    call = "[ -x %s/start ] && %s/start || true"
    # A volume may be mounted with noexec, or show no file as executable.
    if os.path.exists(folder + "/start") and not os.access(folder + "/start", os.X_OK):
        call = "[ -f %s/start ] && sh %s/start || true"
    return "\n".join([OPEN, call % (folder, folder), CLOSE, ""])


def without_block(text):
    return start_scripts.without_block(text, block(""))


def with_block(text, folder):
    """Inserts the call right after the first line, so that the keys are restored before sshd starts or gets connections."""
    return start_scripts.with_block(text, block(folder))


def is_exposed(folder: str) -> bool:
    """True where the volume did not take the mode or the owner of a private key."""
    paths = [path for path in modes.load() if path.startswith(folder + "/ssh/") and path.endswith("_key") and os.path.exists(path)]
    return any(info.st_mode & 0o077 or info.st_uid for info in map(os.stat, paths))


def warn(run: Run) -> None:
    now = fact(run.node)
    if now and now.get("exposed"):
        run.note(EXPOSED % now["folder"])


def fault(node, top):
    """Why the keys would not be restored after a new start; None when they would."""
    folder = volume.folder(top, node)
    if folder != top and not os.path.isdir(folder + "/ssh"):
        # The first version kept nothing for a second node on a volume; the next run of `prepare` does.
        return None
    if keys(folder + "/ssh") != keys(SSH):
        return "not kept" if not keys(folder + "/ssh") else "another set is kept"
    found = {path: (files.look(path) or {}).get("mode") for path in [folder + "/ssh/" + name for name in keys(SSH)]}
    if any(mode != ("0644" if path.endswith(".pub") else "0600") for path, mode in found.items()):
        return "kept with other modes"
    if volume.is_shared(top) and not os.path.exists(folder + "/containers"):
        return "another container has the same volume"
    # The first format copies modes, which is right on a volume that keeps them.
    texts = [restore(top)] + [restore(top, FORMAT_1)] * (not is_exposed(folder))
    if files.text_of(top + "/start") not in texts or files.look(top + "/start")["mode"] != "0755":
        return "nothing puts them back"
    scripts = filter(start_scripts.can_take_block, START_SCRIPTS)
    return None if all(start_scripts.has_block(script, block(top)) for script in scripts) else "the start script does not ask for them"


def fact(node):
    """None where there is nothing to keep, or we may not read it."""
    top = mounted() if os.geteuid() == 0 else None
    if top is None or not keys(SSH):
        return None
    folder = volume.folder(top, node)
    return dict({"folder": folder, "fault": fault(node, top)}, **{"exposed": True} if is_exposed(folder) else {})


def keep(node):
    """(before, after), or None when they are kept."""
    now, top = fact(node), mounted()
    if now is None or now["fault"] is None and os.path.isdir(now["folder"] + "/ssh"):
        return None
    folder = volume.take(top, node)
    os.makedirs(folder + "/ssh", mode=0o700, exist_ok=True)
    modes.attempt(os.chmod, folder + "/ssh", 0o700)
    mine = keys(SSH)
    for name in set(keys(folder + "/ssh")) - set(mine):
        os.unlink("%s/ssh/%s" % (folder, name))
    for name, data in mine.items():
        files.write("%s/ssh/%s" % (folder, name), data, 0o644 if name.endswith(".pub") else 0o600)
    write_start(top, node)
    for script in filter(start_scripts.can_take_block, START_SCRIPTS):
        start_scripts.add(script, block(top))
    return now["fault"] or "not kept", "kept in " + folder


def traces(node):
    """What has to be removed when the host leaves."""
    return [path for top in volume.tops() for path in volume.of_node(top, node)] + [path for path in START_SCRIPTS if OPEN in files.text_of(path)]


def forget(node):
    """Removes what keep() made. On a shared volume, other nodes' keys and the script that restores them stay."""
    gone = None
    for path in START_SCRIPTS:
        if start_scripts.remove(path, block("")):
            gone = "present", "absent"
    for top in volume.tops():
        script = [] if volume.is_shared(top) else ["start"]
        gone = volume.remove(top, node, ["ssh", "node", "containers"] + script) or gone
        if os.path.exists(top + "/start"):
            write_start(top, node)
    return gone
