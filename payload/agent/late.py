"""
Python's own modules, loaded when something of them is used. Most probes need none of these and most commands few, and
loading them all takes more processor time than their work.
"""
import sys

NAMES = ("base64", "contextlib", "functools", "glob", "gzip", "hashlib", "json", "re", "resource", "shlex", "shutil", "signal", "socket", "subprocess")


class Late(type(sys)):
    """Stands for a module."""

    def __getattr__(self, name):
        if name.startswith("__"):
            raise AttributeError(name)
        module = real(self.__name__)
        vars(self).update(vars(module))
        return getattr(module, name)


def real(name):
    if isinstance(sys.modules.get(name), Late):
        del sys.modules[name]
    return __import__(name)


class Pattern:
    """Stands for a regular expression."""

    def __init__(self, *words):
        self.words = words

    def __getattr__(self, name):
        return getattr(real("re").compile(*self.words), name)


class Reader:
    """How the scanner of Python's `json` reads; its class there needs regular expressions."""
    strict, memo, object_hook, object_pairs_hook = True, {}, None, None
    parse_float, parse_int, parse_constant = float, int, float


def loads(text):
    if not text:
        # Files that are not there.
        raise ValueError("Expecting value: line 1 column 1 (char 0)")
    try:
        import _json
        words = (text if isinstance(text, str) else text.decode()).strip(" \t\r\n")
        value, end = _json.make_scanner(Reader)(words, 0)
        if end == len(words):
            return value
    except (AttributeError, ImportError, StopIteration, TypeError, ValueError):
        # The real one reads it after all, or says what is wrong.
        pass
    return real("json").loads(text)


def load(stream):
    return loads(stream.read())


def dumps(value, sort_keys=False, separators=None, ensure_ascii=True, **more):
    try:
        import _json
        text = _json.encode_basestring_ascii if ensure_ascii else _json.encode_basestring
        item, key = separators or (", ", ": ")
        if not more:
            return "".join(_json.make_encoder({}, None, text, None, key, item, sort_keys, False, True)(value, 0))
    except (AttributeError, ImportError, TypeError, ValueError):
        pass
    return real("json").dumps(value, sort_keys=sort_keys, separators=separators, ensure_ascii=ensure_ascii, **more)


def own_sha256():
    """The interpreter's own, because OpenSSL takes as long to load as a look takes. Some builds have only that."""
    for name in ("_sha256", "_sha2"):
        try:
            return __import__(name).sha256
        except ImportError:
            continue
    return real("hashlib").sha256


def install(hashes_little: bool = True) -> None:
    """`hashes_little`: False where downloads may be checked, for which OpenSSL is faster."""
    for name in NAMES:
        sys.modules.setdefault(name, Late(name))
    known = {"hashlib": {"sha256": own_sha256()} if hashes_little else {}, "json": {"load": load, "loads": loads, "dumps": dumps}, "re": {"compile": Pattern}}
    for name, own in known.items():
        if isinstance(sys.modules[name], Late):
            vars(sys.modules[name]).update(own)


def withdraw() -> None:
    """Modules that are loaded from now on get the real ones: Python's library relies on details that these lack."""
    for name in NAMES:
        if isinstance(sys.modules.get(name), Late):
            del sys.modules[name]
