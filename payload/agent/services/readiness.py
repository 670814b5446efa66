"""Whether a support service is ready: it answers, and the answer comes from the right service."""
import json, os
from agent.network import http_get
from agent.system import files
from agent.system.shell import run

TOKEN_FLAG = "--token-file"


def get(url):
    """(HTTP status, body); status 0 and the error where there is no answer."""
    import urllib.parse
    parts = urllib.parse.urlsplit(url)
    path = (parts.path or "/") + ("?" + parts.query if parts.query else "")
    try:
        return http_get.get(parts.hostname, parts.port or 80, path, 3)
    except (OSError, ValueError) as error:
        return 0, str(error) or type(error).__name__


def tunnel_of(token_file):
    """Id of the tunnel that a token is for; None where it cannot be read."""
    import base64
    try:
        return json.loads(base64.b64decode(files.text_of(token_file)))["t"].lower()
    except (OSError, ValueError, KeyError, TypeError, AttributeError):
        return None


def served_tunnel(url):
    """ID of the tunnel that the connector at this address serves; None where its version does not report it."""
    status, body = get("/".join(url.split("/", 3)[:3]) + "/diag/tunnel")
    try:
        return json.loads(body)["tunnelID"].lower() if status == 200 else None
    except (ValueError, KeyError, TypeError, AttributeError):
        return None


def other_tunnel(url, argv):
    """An error if the connector that answers serves another tunnel than that of our token, else None."""
    if TOKEN_FLAG not in argv[:-1]:
        return None
    wanted, served = tunnel_of(argv[argv.index(TOKEN_FLAG) + 1]), served_tunnel(url)
    if wanted is None or served is None or wanted == served:
        return None
    return "%s: serves the tunnel %s instead of %s" % (url, served, wanted)


def unready(ready, argv=(), user=None):
    """None when the service, started with `argv`, is ready, else why not. A program runs as the service's `user`."""
    if ready is None:
        return None
    if "url" in ready:
        status, body = get(ready["url"])
        if status != 200:
            return "%s: %s" % (ready["url"], "status %d" % status if status else body)
        return other_tunnel(ready["url"], list(argv))
    code, output = run(ready["argv"], timeout=5, user=user, quiet=True)
    if code == 0:
        return None
    from agent.system import redaction
    words = " ".join(redaction.redact(output).split())[-200:]
    return "%s: exit %d%s" % (os.path.basename(ready["argv"][0]), code, ": " + words if words else "")
