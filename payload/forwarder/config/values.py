"""Single values of the settings files, each checked where it is read. All raise Mistake."""
import ipaddress, re

NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,127}")
WORD = re.compile(r"[\x21-\x7e]{1,512}")


class Mistake(ValueError):
    """A file that cannot be used; says which and why."""


def number(value, least, most, where, whole=False):
    if isinstance(value, bool) or not isinstance(value, (int, float)) or not least <= value <= most:
        raise Mistake("%s: expected a number from %s to %s, got %r" % (where, least, most, value))
    if whole and int(value) != value:
        raise Mistake("%s: expected a whole number, got %r" % (where, value))
    return value


def port(value, where):
    return int(number(value, 1, 65535, where, whole=True))


def flag(value, where):
    if not isinstance(value, bool):
        raise Mistake("%s: expected true or false, got %r" % (where, value))
    return value


def choice(value, words, where):
    if value not in words:
        raise Mistake("%s: expected one of %s, got %r" % (where, ", ".join(words), value))
    return value


def name(value, where):
    if not isinstance(value, str) or not NAME.fullmatch(value):
        raise Mistake("%s: %r is not a node id" % (where, value))
    return value


def relay(value, where):
    """A node's name, or that of a broker which is on no node, such as `broker:nats`."""
    return "broker:" + name(value[7:], where) if isinstance(value, str) and value.startswith("broker:") else name(value, where)


def word(value, where):
    if not isinstance(value, str) or not WORD.fullmatch(value):
        raise Mistake("%s: %r is not a single word" % (where, value))
    return value


def path(value, where):
    if not isinstance(value, str) or not value.startswith("/") or not value.isprintable():
        raise Mistake("%s: %r is not an absolute path" % (where, value))
    return value


def address(value, where):
    try:
        return str(ipaddress.ip_address(value))
    except ValueError:
        raise Mistake("%s: %r is not an address" % (where, value))


def host_port(text, where, default=None):
    """`host`, `host:port`, `[v6]:port` or a bare IPv6 address."""
    found = re.fullmatch(r"\[([0-9A-Fa-f:.]+)\](?::(\d+))?|([^:\[\]/\s]+)(?::(\d+))?|([0-9A-Fa-f:.]+)", text) if isinstance(text, str) else None
    if not found:
        raise Mistake("%s: %r is not an address" % (where, text))
    at = found.group(2) or found.group(4)
    if at is None and default is None:
        raise Mistake("%s: %r has no port" % (where, text))
    return found.group(1) or found.group(3) or found.group(5), port(int(at) if at else default, where)
