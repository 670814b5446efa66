"""
Passes the HTTP proxy to tailscaled and to our traffic forwarder. Each service's command first
sources an environment file of mode 0600, which keeps the password off the command line.
"""

from __future__ import annotations

import os

from agent import journal
from agent.network import proxy, system_proxy
from agent.services import support
from agent.system import files, logins

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

# cloudflared is not listed, because it ignores proxy variables.
SERVICES = ("tailscaled", "forwarder")
SOURCE_THEN_EXEC = ["/bin/sh", "-c", '[ ! -e "$0" ] || . "$0"; exec "$@"']

# tailscaled logs the proxy's password and part of the encoded credentials. This script disables log
# uploads and masks the output. It uses a FIFO, so that tailscaled remains the main process.
HIDE_LOGIN = r"""export TS_NO_LOGS_NO_SUPPORT=true
filter='while IFS= read -r line; do
  case $line in *tshttpproxy:*" (auth "*) line="${line%% (auth *}: ${line##*): }" ;; esac
  case $line in *://*@*) line="${line%%://*}://****@${line##*@}" ;; esac
  printf "%s\n" "$line"
done'
rm -f "$0.pipe"
if mkfifo -m 600 "$0.pipe"; then
  env -i /bin/sh -c "$filter" <"$0.pipe" &
  exec >"$0.pipe" 2>&1
  rm -f "$0.pipe"
else
  exec >/dev/null 2>&1
fi
"""


def path_of(name: str) -> str:
    return f"{support.folder_of(name)}/proxy.env"


def wanted(name: str, spec: dict[str, Any], login: dict[str, str] | None) -> proxy.Proxy | None:
    own = system_proxy.TAILSCALED if name == "tailscaled" else ()
    return proxy.choose(spec, login, system_proxy.find(own + system_proxy.SOURCES))


def text_of(service: str, chosen: proxy.Proxy) -> str:
    quoted = {name: value.replace("'", "'\"'\"'") for name, value in chosen.variables().items()}
    text = "".join(f"export {name}='{value}'\n" for name, value in sorted(quoted.items()))
    return text + HIDE_LOGIN if service == "tailscaled" and "@" in text else text


def installed(name: str) -> proxy.Proxy | None:
    found = system_proxy.parse(files.text_of(path_of(name)), is_script=True)
    return proxy.choose({}, None, (name, found))


def difference(name: str, user: str, chosen: proxy.Proxy | None) -> dict[str, str] | None:
    """Describes how a service's proxy file is outdated, without revealing a password."""
    actual = files.look(path_of(name))
    if actual is None and chosen is None:
        return None
    if actual and chosen:
        expected = (files.sha(text_of(name, chosen).encode()), "0600", user)
        if (actual["digest"], actual["mode"], actual["owner"]) == expected:
            return None
    want, now = (one.shown() if one else "none" for one in (chosen, installed(name)))
    now = "another login, list of exceptions or file mode" if now == want else now
    fault = {"fault": "missing"} if actual is None else {}
    return {"what": f"proxy of {name}", "want": want, "is": now, **fault}


def converge(run: journal.Run, prepare: dict[str, Any], undos: dict[str, str]) -> list[Any]:
    """Updates the proxy files, adds rollback scripts to `undos`, and returns the new services."""
    services = []
    for service in prepare["services"]:
        name, user = service["name"], service["user"]
        if name not in SERVICES:
            services.append(service)
            continue
        chosen, path = wanted(name, prepare.get("proxy", {}), logins.of("proxy")), path_of(name)
        with_file = dict(service, files=service["files"] + [path])
        if difference(name, user, chosen):
            # A dummy digest makes the service count as changed.
            changing = [dict(with_file, digest="another")]
            undos.update(
                support.before_change(changing, prepare["manager"], prepare["startScript"])
            )
            run.step(name + " proxy", write, name, user, chosen)
        with_file["argv"] = [*SOURCE_THEN_EXEC, path, *service["argv"]]
        services.append(with_file if chosen else service)
    return services


def write(name: str, user: str, chosen: proxy.Proxy | None) -> tuple[str, str]:
    # Deleting started.json forces a restart of the service, even if this deployment is interrupted.
    files.remove_tree(support.folder_of(name) + "/started.json")
    if chosen is None:
        files.remove_tree(path_of(name))
        return "a proxy", "none"
    files.make_dirs(support.folder_of(name))
    files.write(path_of(name), text_of(name, chosen).encode(), 0o600, user)
    return "none or another", chosen.shown()


def fact(request: dict[str, Any]) -> dict[str, Any] | None:
    """Returns the proxy and the pending changes, or None if there is neither."""
    spec = request.get("proxy", {})
    chosen, changes = proxy.for_downloads(spec, spec.get("login")), []
    for name in (one["name"] for one in request["services"] if one["name"] in SERVICES):
        own = wanted(name, spec, spec.get("login"))
        service = support.load(name) if own or os.path.exists(path_of(name)) else None
        change = difference(name, service["user"], own) if service and os.geteuid() == 0 else None
        changes += [change] if change else []
        chosen = chosen or own
    if chosen is None and not changes:
        return None
    return {"url": chosen.shown() if chosen else None, "changes": changes}
