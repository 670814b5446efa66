"""Loads the other modules. `p` is the packed agent: this text, a zero character and the JSON list [[path, source], ...] of the others."""
import _thread, binascii, gc, marshal, os, sys, time, zlib


def show_life(is_over):
    """Sends an empty line every second: as long as these arrive, the controller gives a busy host more time."""
    while not is_over:
        try:
            os.write(2, b"\n")
        except BrokenPipeError:
            # The controller is gone, and only it needs the facts.
            os._exit(1)
        except OSError:
            return
        time.sleep(1)


def compiled():
    """Path -> code, or the text of another file, as `stage` stored them on this host; empty where its Python is another one by now."""
    try:
        # The packed text of a staged agent, with the code beside it.
        with open(os.path.dirname(sys.argv[2]) + "/code", "rb", 0) as stream:
            check, data = stream.read(8), stream.read()
    except (IndexError, OSError):
        return {}
    # Code of another version, or half a file, would end the interpreter.
    checksum = zlib.crc32(data, zlib.crc32(p.encode(), zlib.crc32(sys.version.encode())))  # noqa: F821
    return marshal.loads(data) if b"%08x" % checksum == check else {}


class Sources:
    """Path -> text. The packed agent is unpacked only for a text that the compiled code lacks, which most commands never need."""
    texts = None

    def unpacked(self):
        import json
        self.texts = self.texts or dict(json.loads(zlib.decompress(binascii.a2b_base64(p)).partition(b"\0")[2]))  # noqa: F821
        return self.texts

    def __contains__(self, path):
        return path in (codes or self.unpacked())

    def __getitem__(self, path):
        text = codes.get(path + " text", codes.get(path))
        return text if isinstance(text, str) else self.unpacked()[path]

    def items(self):
        return self.unpacked().items()


phase, is_loaded = sys.argv[1], []
codes = compiled()
if phase in ("facts", "resident"):
    # A probe is over before its garbage matters.
    gc.disable()
    _thread.start_new_thread(show_life, (is_loaded,))
m, hook = Sources(), {}
exec(codes.get("import_hook.py") or m["import_hook.py"], hook)
hook["install"](m, codes)
try:
    from agent import main
except Exception as error:
    import traceback
    # The controller shows only this line. A syntax error names its file itself.
    place = "" if isinstance(error, SyntaxError) else " (%s, line %d)" % tuple(traceback.extract_tb(error.__traceback__)[-1])[:2]
    sys.exit("%s: %s%s" % (type(error).__name__, error, place))
if phase == "resident":
    from agent import resident
    is_loaded.append(True)
    phase = resident.next_command(sys.argv[2])
    if phase == "facts":
        _thread.start_new_thread(show_life, ([],))
main.run(phase, m, p)  # noqa: F821
# The answer is sent and all files are closed, so the interpreter need not clean up.
try:
    sys.stderr.flush()
finally:
    os._exit(0)
