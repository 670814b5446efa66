"""A minimal HTTP client. Loading http.client would take a quarter of a probe's processor time."""
import socket

LARGEST = 1 << 20


def ask(link, lines, body=b"", largest=LARGEST):
    """(status, body) of an HTTP/1.0 request. @param link a connection, as socket makes it @raises OSError, ValueError"""
    lines = lines + ["Content-Length: %d" % len(body)] * bool(body)
    link.sendall(("\r\n".join(lines) + "\r\n\r\n").encode() + body)
    answer, part, wanted, data = b"", b"-", largest, b""
    while part and len(data) < wanted:
        part = link.recv(1 << 16)
        answer += part
        if answer[:5] != b"HTTP/"[:len(answer)]:
            raise ValueError("the answer is not HTTP")
        head, ended, data = answer.partition(b"\r\n\r\n")
        length = length_of(head) if ended else None
        wanted = largest if length is None else min(length, largest)
    words = head.split(None, 2)
    if len(words) < 2:
        raise ValueError("the answer is not HTTP" if words else "the connection was closed without an answer")
    if length is not None and len(data) < wanted:
        raise ValueError("the answer is incomplete")
    return int(words[1]), data[:wanted]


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


def get(address, port, path, timeout, largest=LARGEST):
    """(status, body). @raises OSError, ValueError"""
    link = connect(address, port, timeout)
    try:
        return ask(link, ["GET %s HTTP/1.0" % path, "Host: %s:%d" % ("[%s]" % address if ":" in address else address, port)], largest=largest)
    finally:
        link.close()
