"""Loads the other modules. `s` is this text, a zero character and the JSON list [[name, source], ...] of the others; `p` is `s`, packed."""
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
    """Module name -> code, as `stage` compiled them on this host; empty where its Python is another one by now."""
    try:
        # The packed text of a staged agent, with the code beside it.
        with open(os.path.dirname(sys.argv[2]) + "/code", "rb") as stream:
            check, data = stream.read(8), stream.read()
    except (IndexError, OSError):
        return {}
    # Code of another version, or half a file, would end the interpreter.
    return marshal.loads(data) if b"%08x" % zlib.crc32(sys.version.encode() + data) == check else {}


def load(name, code):
    module = sys.modules[name] = type(sys)(name)
    exec(code, module.__dict__)
    return module


codes = compiled()
if sys.argv[1] == "facts":
    # A probe is over before its garbage matters.
    gc.disable()
    _thread.start_new_thread(show_life, ())
late = load("late", codes["late"]) if "late" in codes else None
if late:
    late.install(sys.argv[1] != "prepare")
import json
m = json.loads(s.partition("\0")[2])  # noqa: F821
for name, source in m:
    if name != "late" and "." not in name:
        load(name, codes.get(name) or compile(source, name + ".py", "exec"))
if late:
    late.withdraw()
sys.modules["main"].run(sys.argv[1], m, p)  # noqa: F821
if sys.argv[1] == "facts":
    # The answer is sent and nothing was written, so the interpreter need not clean up.
    os._exit(0)
