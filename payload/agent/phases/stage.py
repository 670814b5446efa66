"""Installs the agent on the host, in a folder named by its digest, for later commands."""
import marshal, os, sys, zlib
from agent.paths import AGENTS
from agent.system import files


# Starts a phase like a probe: from the packed text, with the code that was compiled here.
MAIN = """import binascii, sys, zlib
sys.argv.append(sys.argv[0] + "/packed")
with open(sys.argv[2]) as stream:
    p = stream.read()
s = zlib.decompress(binascii.a2b_base64(p)).decode()
exec(s.split(chr(0))[0])
"""


def content(modules, packed):
    """Returns {file name: text}. `packed` is kept so that later probes need not send the agent again."""
    return dict(modules, packed=packed, **{"__main__.py": MAIN})


def code(modules):
    """Compiled modules for boot.py. Without them, compiling would take a third of a probe's processor time, and more of a phase's."""
    data = marshal.dumps({name: compile(text, name, "exec", optimize=2) for name, text in modules if name.endswith(".py")})
    return b"%08x" % zlib.crc32(sys.version.encode() + data) + data


def installed(digest, modules, packed):
    """True when every file is complete and unchanged."""
    folder = "%s/%s" % (AGENTS, digest)
    return all(files.text_of("%s/%s" % (folder, name)) == text for name, text in content(modules, packed).items())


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
    parts = {name: text.encode() for name, text in content(modules, packed).items()}
    for name, data in dict(parts, code=code(modules)).items():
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
