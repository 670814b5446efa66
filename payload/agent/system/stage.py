"""Installs the agent on the host, in a folder named by its digest, for later commands."""
import marshal, os, sys, zlib
from agent.paths import AGENTS
from agent.system import files


# Starts a phase like a probe: from the packed text, with the code that was compiled here.
MAIN = """import binascii, sys, zlib
sys.argv.append(sys.argv[0] + "/packed")
with open(sys.argv[2]) as stream:
    p = stream.read()
exec(zlib.decompressobj().decompress(binascii.a2b_base64(p[:8000])).split(bytes(1))[0])
"""
# Probes and releases need the text of these. Without it beside their code, each would unpack all sources.
READ_AS_TEXT = ("data_guard_hook.py", "descent.py", "job_score.py", "kill_guard_hook.py", "mounts.py", "port_guard_hook.py", "preferred_leader.py", "start_check.py")
READ_AS_TEXT += tuple("observer_%s.py" % part for part in ("files", "gil", "memory", "pool", "stacks", "stalls", "start"))


def starters(modules, packed):
    """Returns {file name: text} of what a command starts from. The sources beside them are only for people to read."""
    return {"packed": packed, "__main__.py": MAIN, "start.sh": modules["start.sh"]}


def code(modules, packed):
    """Compiled modules for boot.py. Without them, compiling would take a third of a probe's processor time, and more of a phase's."""
    compiled = {name: compile(text, name, "exec", optimize=2) if name.endswith(".py") else text for name, text in modules.items()}
    texts = {name + " text": text for name, text in modules.items() if os.path.basename(name) in READ_AS_TEXT}
    data = marshal.dumps({**compiled, **texts})
    return b"%08x" % zlib.crc32((sys.version + packed).encode() + data) + data


def installed(digest, modules, packed):
    """True when every file that a command starts from is complete and unchanged."""
    folder = "%s/%s" % (AGENTS, digest)
    return all(files.text_of("%s/%s" % (folder, name)) == text for name, text in starters(modules, packed).items())


def install(digest, modules, packed):
    import shutil
    if installed(digest, modules, packed):
        return None
    files.make_dirs(AGENTS)
    before = ",".join(sorted(os.listdir(AGENTS))) or "absent"
    folder = "%s/%s" % (AGENTS, digest)
    aside = folder + ".new"
    shutil.rmtree(aside, ignore_errors=True)
    os.mkdir(aside)
    parts = {name: text.encode() for name, text in [*modules.items(), *starters(modules, packed).items()]}
    for name, data in dict(parts, code=code(modules, packed)).items():
        os.makedirs(os.path.dirname("%s/%s" % (aside, name)), exist_ok=True)
        # Not synced to the disk, which would take longer than all else here: what a crash damages, the next run finds.
        with open("%s/%s" % (aside, name), "wb") as stream:
            stream.write(data)
    shutil.rmtree(folder, ignore_errors=True)
    os.rename(aside, folder)
    for name in os.listdir(AGENTS):
        if name != digest:
            shutil.rmtree("%s/%s" % (AGENTS, name))
    return before, digest
