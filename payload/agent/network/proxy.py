"""
Chooses a host's HTTP proxy and its no_proxy list, and diagnoses failures of the proxy.

Throughout, `spec` is the host's proxy configuration (components/host/proxy/proxy.ts), a `login` is
the user name and password for the proxy, and `exceptions` are the entries of no_proxy.
"""

from __future__ import annotations

import os

from agent import journal
from agent.network import http_get, system_proxy
from agent.system import logins

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# Loopback and Tailscale addresses bypass the proxy. 127.0.0.1 is listed in addition to its range,
# because apt, git and Python ignore CIDR ranges.
NEVER_PROXIED = "localhost,127.0.0.1,::1,127.0.0.0/8,100.64.0.0/10,fd7a:115c:a1e0::/48,.ts.net"
# A request for this nonexistent host shows whether the proxy accepts the credentials.
DUMMY_URL = "http://proxy-check.invalid/"
TIMEOUT_SECONDS = 10


class Proxy:
    """Holds proxy URLs by variable name. `source` names the setting or file they came from."""

    def __init__(self, source: str, urls: dict[str, str], exceptions: list[str]) -> None:
        self.source, self.urls, self.exceptions = source, urls, exceptions

    def shown(self) -> str:
        return without_login(self.urls.get("https_proxy") or self.urls["http_proxy"])

    def variables(self) -> dict[str, str]:
        """Returns the environment variables in lower and upper case, as programs read either."""
        entries = ["*"] if "*" in self.exceptions else dict.fromkeys(self.exceptions)
        lower = dict(self.urls, no_proxy=",".join(entries))
        return {**lower, **{name.upper(): value for name, value in lower.items()}}

    def bypasses(self, host: str) -> bool:
        import ipaddress

        for entry in self.exceptions:
            try:
                if ipaddress.ip_address(host) in ipaddress.ip_network(entry, strict=False):
                    return True
            except ValueError:
                if entry == "*" or f".{host}".endswith("." + entry.lower().lstrip("*.")):
                    return True
        return False


def without_login(url: str) -> str:
    scheme, _, rest = url.partition("://")
    return f"{scheme}://{rest.rpartition('@')[2].rstrip('/')}"


def choose(
    spec: dict[str, Any], login: dict[str, str] | None, system: tuple[str, dict[str, str]]
) -> Proxy | None:
    """
    Returns the proxy to use, if any. `spec["use"]` is a URL, "none", or "system" (the default),
    which selects `system`: the file name and variables that `system_proxy.find` returned.
    """
    use, (source, found) = spec.get("use", "system"), system
    exceptions = found.get("no_proxy", "").replace(",", " ").split()
    urls = {name: value for name, value in found.items() if name != "no_proxy"}
    if use not in ("system", "none"):
        url = logins.restored(dict(login, address=use)) if login else use
        source, urls = spec["setting"], {"http_proxy": url, "https_proxy": url}
        exceptions = [entry for entry in exceptions if entry != "*"]
    if use == "none" or not urls:
        return None
    return Proxy(source, urls, NEVER_PROXIED.split(",") + spec.get("noProxy", []) + exceptions)


def for_downloads(spec: dict[str, Any], login: dict[str, str] | None) -> Proxy | None:
    """Returns the proxy for downloads, falling back on the login session's environment."""
    source, found = system_proxy.find(system_proxy.SOURCES)
    session = system_proxy.normalized(dict(os.environ))
    return choose(spec, login, (source, found) if found else ("the login session", session))


def use_for_downloads(prepare: dict[str, Any]) -> Proxy | None:
    """
    Exports the proxy to this process's environment, for urllib, apt, pip and git. `prepare` is the
    input of the agent's `prepare` command, which does the downloads.
    """
    spec = prepare.get("proxy", {})
    chosen = for_downloads(spec, logins.of("proxy"))
    for name in [name for name in os.environ if name.lower() in system_proxy.NAMES]:
        del os.environ[name]
    if chosen:
        # List the download hosts that bypass the proxy one by one, for tools that ignore CIDRs.
        settings = repr([prepare.get(key) for key in ("source", "python", "aptMirror", "tools")])
        hosts = [host_of(url) for url in urls_in(settings)]
        chosen.exceptions += [host for host in hosts if chosen.bypasses(host)]
        chosen.exceptions += spec.get("fleet", [])
        os.environ.update(chosen.variables())
        passwords = [url.rpartition("@")[0].split(":", 2)[2:] for url in chosen.urls.values()]
        journal.secrets += [password for found in passwords for password in found]
    return chosen


def urls_in(text: str) -> list[str]:
    import re

    return re.findall(r"https?://[\w.:\[\]-]*[\w\]](?:/[\w./%~+-]*)?", text)


def host_of(url: str) -> str:
    import urllib.parse

    try:
        return urllib.parse.urlsplit(url).hostname or ""
    except ValueError:
        return ""


def explain(run: journal.Run, proxy: Proxy | None, target: str | None = None) -> None:
    """
    Diagnoses the proxy after a failed command, because tools such as pip hide proxy errors. It
    requests `target` (by default a URL from `run.error`), and appends any fault to `run.error`.
    """
    if proxy is None or run.error is None:
        return
    failed_urls = [url for url in urls_in(run.error) if not proxy.bypasses(host_of(url))]
    proxy_hosts = [host_of(url) for url in proxy.urls.values()]
    failed_urls = [url for url in failed_urls if host_of(url) not in proxy_hosts]
    target = target or (failed_urls[0] if failed_urls else DUMMY_URL)
    url = proxy.urls.get(target.partition(":")[0] + "_proxy")
    if url is None and target == DUMMY_URL:
        url = proxy.urls["https_proxy"]
    if url is None or not url.startswith("http://") or proxy.bypasses(host_of(target)):
        return
    fault = fault_of(url, target)
    if fault:
        run.error = f"{run.error[:650]}; the proxy {without_login(url)} of {proxy.source} {fault}"


def fault_of(url: str, target: str) -> str | None:
    try:
        status = request_status(url, target)
    except OSError as error:
        reason = (error.strerror or str(error)).lower()
        return f"does not answer ({reason}): correct it, or set p2p_proxy: none for this host"
    except ValueError:
        return "is not the address of an HTTP proxy"
    if status == 407 and "@" in url:
        return "refuses the login (407): correct the password"
    if status == 407:
        return "requires a login (407): add it there, or to p2p:proxyLogins"
    if target != DUMMY_URL and status in (403, 502, 503, 504):
        return f"answers {status} for {host_of(target)}: allow it there, or add it to p2p:noProxy"
    return None


def request_status(url: str, target: str) -> int:
    """Returns the proxy's HTTP status for a request like the one that failed."""
    import base64
    import urllib.parse

    via, to = urllib.parse.urlsplit(url), urllib.parse.urlsplit(target)
    authority = to.netloc if to.port or to.scheme == "http" else to.netloc + ":443"
    request = f"HEAD {target}" if to.scheme == "http" else f"CONNECT {authority}"
    lines = [request + " HTTP/1.0", "Host: " + authority]
    if via.username is not None:
        credentials = urllib.parse.unquote_to_bytes(f"{via.username}:{via.password or ''}")
        lines.append("Proxy-Authorization: Basic " + base64.b64encode(credentials).decode())
    connection = http_get.connect(via.hostname or "", via.port or 80, TIMEOUT_SECONDS)
    try:
        connection.sendall(("\r\n".join(lines) + "\r\n\r\n").encode())
        _, status, *_ = connection.recv(4096).split(None, 2)
        return int(status)
    finally:
        connection.close()
