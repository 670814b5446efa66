"""A program's state from supervisord's socket, because starting `supervisorctl` takes longer than a whole probe."""
import re, socket
from agent.network import http_get

CALL = "<?xml version='1.0'?><methodCall><methodName>supervisor.getProcessInfo</methodName><params><param><value><string>%s</string></value></param></params></methodCall>"
MEMBER = re.compile(r"<name>(\w+)</name>\s*<value>\s*<(?:string|int|i4)>([^<]*)</")


def process_info(path, program):
    """
    `statename`, `description`, `pid` … as texts; empty if supervisord has no such program.
    @raises OSError, ValueError where this socket tells nothing: it may ask for a password, which supervisorctl knows
    """
    link = socket.socket(socket.AF_UNIX)
    try:
        link.settimeout(15)
        link.connect(path)
        status, data = http_get.ask(link, ["POST /RPC2 HTTP/1.0", "Content-Type: text/xml"], (CALL % program).encode())
    finally:
        link.close()
    text = data.decode("utf-8", "replace")
    found = dict(MEMBER.findall(text))
    if status != 200 or not ("statename" in found or "BAD_NAME" in text):
        raise ValueError("status %d" % status)
    return {} if "BAD_NAME" in text else found
