"""A minimal HTTP client. Loading http.client would take a quarter of a probe's processor time."""
import socket

# The daemon's /status has about 2 KB for each peer.
LARGEST = 16 << 20
LARGEST_HEAD = 64 << 10


def ask(link, lines, body=b""):
    """(status, body) of an HTTP/1.0 request. @param link a connection, as socket makes it @raises OSError, ValueError"""
    lines = lines + ["Content-Length: %d" % len(body)] * bool(body)
    link.sendall(("\r\n".join(lines) + "\r\n\r\n").encode() + body)
    answer, part = b"", b"-"
    while part and b"\r\n\r\n" not in answer:
        part = link.recv(1 << 16)
        answer += part
        if answer[:5] != b"HTTP/"[:len(answer)] or len(answer) - len(part) > LARGEST_HEAD:
            raise ValueError("the answer is not HTTP")
    head, ended, start = answer.partition(b"\r\n\r\n")
    words = head.split(None, 2)
    if len(words) < 2:
        raise ValueError("the answer is not HTTP" if words else "the connection was closed without an answer")
    return int(words[1]), read_body(link, start, length_of(head)) if ended else b""


def read_body(link, start: bytes, length: "int | None") -> bytes:
    """Returns the whole body, which begins with `start`, and never a part of it. @raises OSError, ValueError"""
    data = bytearray(start)
    while length is None or len(data) < length:
        if max(len(data), length or 0) > LARGEST:
            raise ValueError("the answer has more than %d MiB" % (LARGEST >> 20))
        part = link.recv(1 << 16)
        if not part and length is None:
            break
        if not part:
            raise ValueError("the answer is incomplete")
        data += part
    return bytes(data[:length])


def length_of(head):
    for line in head.split(b"\r\n"):
        name, _, value = line.partition(b":")
        if name.lower() == b"content-length":
            return int(value)
    return None


def connect(address, port, timeout):
    """The first of a name's addresses that answers."""
    error = OSError("%s has no address" % address)
    for family, kind, protocol, _, place in socket.getaddrinfo(address.encode(), port, 0, socket.SOCK_STREAM):
        link = socket.socket(family, kind, protocol)
        try:
            link.settimeout(timeout)
            link.connect(place)
            return link
        except OSError as failure:
            link.close()
            error = failure
    raise error


def get(address, port, path, timeout):
    """(status, body). @raises OSError, ValueError"""
    link = connect(address, port, timeout)
    try:
        return ask(link, ["GET %s HTTP/1.0" % path, "Host: %s:%d" % ("[%s]" % address if ":" in address else address, port)])
    finally:
        link.close()
