"""Finds the proxy that a host's administrator has set for the whole system. Only reads files."""

from __future__ import annotations

from agent.system import files

NAMES = ("http_proxy", "https_proxy", "no_proxy")
# The first file that sets a proxy wins. A container's own environment is deliberately not read.
SOURCES = (
    "/etc/environment",
    "/etc/environment.d/*.conf",
    "/etc/profile.d/*.sh",
    "/etc/systemd/system.conf.d/*.conf",
    "/etc/systemd/system.conf",
)
# Tailscale's own package has its proxy in these files.
TAILSCALED = ("/etc/default/tailscaled", "/etc/systemd/system/tailscaled.service.d/*.conf")
SYSTEMD_KEYS = ("Environment", "DefaultEnvironment")


def find(sources: tuple[str, ...]) -> tuple[str, dict[str, str]]:
    """Returns the first file that sets a proxy and its proxy variables, or ("", {})."""
    for pattern in sources:
        for path in sorted(files.matching(pattern), reverse=True):
            try:
                variables = parse(files.text_of(path), path.endswith(".sh"))
            except OSError:
                continue
            if "http_proxy" in variables or "https_proxy" in variables:
                return path, variables
    return "", {}


def parse(text: str, is_script: bool = False) -> dict[str, str]:
    if "_proxy" not in text.lower():
        return {}
    # The import is deferred, because most hosts have no proxy.
    from agent.system import assignments

    read = assignments.of_script if is_script else assignments.of_environment
    variables = read(text.lstrip("\ufeff"), {"no_proxy": "", "NO_PROXY": ""})
    return normalized(of_systemd(text)) or normalized(variables)


def of_systemd(text: str) -> dict[str, str]:
    """Returns the variables that a unit, or systemd's own configuration, sets."""
    import contextlib
    import shlex

    words = []
    for line in "\n".join(text.splitlines()).replace("\\\n", " ").splitlines():
        key, _, value = line.partition("=")
        # systemd also ignores a line with an open quote.
        with contextlib.suppress(ValueError):
            words += shlex.split(value) if key.strip() in SYSTEMD_KEYS else []
    return {name: value for name, equals, value in (one.partition("=") for one in words) if equals}


def normalized(variables: dict[str, str]) -> dict[str, str]:
    """Returns the proxy variables under their lower-case names, with a scheme in each address."""
    found = {}
    for name in NAMES:
        value = (variables.get(name) or variables.get(name.upper(), "")).rstrip(";")
        if value:
            found[name] = value if name == "no_proxy" or "://" in value else "http://" + value
    return found
