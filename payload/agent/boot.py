"""Loads the other modules. `s` is this text, a zero character and the JSON list [[path, source], ...] of the others; `p` is `s`, packed."""
import _thread, gc, marshal, os, sys, time, zlib


def show_life():
    """Sends an empty line every second: as long as these arrive, the controller gives a busy host more time."""
    while True:
        try:
            os.write(2, b"\n")
        except BrokenPipeError:
            # The controller is gone, and only it needs the facts.
            os._exit(1)
        except OSError:
            return
        time.sleep(1)


def compiled():
    """Path -> code, as `stage` compiled them on this host; empty where its Python is another one by now."""
    try:
        # The packed text of a staged agent, with the code beside it.
        with open(os.path.dirname(sys.argv[2]) + "/code", "rb") as stream:
            check, data = stream.read(8), stream.read()
    except (IndexError, OSError):
        return {}
    # Code of another version, or half a file, would end the interpreter.
    return marshal.loads(data) if b"%08x" % zlib.crc32(sys.version.encode() + data) == check else {}


codes = compiled()
if sys.argv[1] == "facts":
    # A probe is over before its garbage matters.
    gc.disable()
    _thread.start_new_thread(show_life, ())
import json
m = json.loads(s.partition("\0")[2])  # noqa: F821
hook = {}
exec(codes.get("import_hook.py") or dict(m)["import_hook.py"], hook)
hook["install"](dict(m), codes)
from agent import main
main.run(sys.argv[1], m, p)  # noqa: F821
# The answer is sent and all files are closed, so the interpreter need not clean up.
try:
    sys.stderr.flush()
finally:
    os._exit(0)
