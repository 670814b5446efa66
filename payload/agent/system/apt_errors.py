"""Parses apt's output to explain why an installation failed, and how to fix it."""

from __future__ import annotations

import re

from agent.system.shell import last_words

INTERRUPTED = "dpkg was interrupted"
LOCKED = "Could not get lock"
DAMAGED_LISTS = "Problem with MergeList /var/lib/apt/lists"
NOT_FOUND = ("Unable to locate package", "has no installation candidate", "cannot be downloaded")
NO_SPACE = ("No space left on device", "enough free space")


def lines_of(output: str) -> list[str]:
    """Splits the output into lines, and removes the credentials from URLs and other secrets."""
    from agent.system import redaction

    text = redaction.redact(re.sub(r"://[^/\s]*@", "://", output))
    return [line.strip() for line in text.splitlines()]


def line_with(output: str, *words: str) -> str:
    return next((line for line in lines_of(output) if any(word in line for word in words)), "")


def first_error(output: str) -> str:
    """Returns apt's first error. Later errors of apt only say that it gave up."""
    errors = (line for line in lines_of(output) if line.startswith(("E: ", "Error: ")))
    return next(errors, "")[:300] or str(last_words("\n".join(lines_of(output))))


def failed_sources(update: str) -> list[str]:
    """Returns `URL (reason)` for each source that `apt-get update` could not read."""
    found = dict(re.findall(r"(?m)^Err:\d+ (\S+).*\n(.*)", "\n".join(lines_of(update))))
    return [f"{url} ({' '.join(reason.split())[:100]})" for url, reason in found.items()]


def failed_packages(output: str) -> list[str]:
    """Returns the packages that dpkg could not unpack or configure."""
    listed = re.findall(r"Errors were encountered while processing:\s*\n((?: \S+\s*?\n)+)", output)
    names = [word.rpartition("/")[2] for text in listed for word in text.split()]
    return list(dict.fromkeys(re.split("[:_]", name)[0] for name in names))


def dpkg_error(output: str) -> str:
    from agent.system import redaction

    found = re.search(r"(?m)^dpkg: (?:unrecoverable fatal )?error.*(?:\s*\n .*)?", output)
    return " ".join(redaction.redact(found.group()).split())[:300] if found else ""


def explain(install: str, update: str, malformed_files: list[str]) -> str:
    """Explains a failure from the output of `apt-get install` and of `apt-get update`."""
    if line_with(install, *NO_SPACE):
        return f"{line_with(install, *NO_SPACE)[:300]}; free some disk space"
    if dpkg_error(install):
        return f"{dpkg_error(install)}; repair that, then run dpkg --configure -a"
    if LOCKED in first_error(install):
        return f"{first_error(install)}; run up again when that process has ended"
    if INTERRUPTED in install:
        return first_error(install)
    if "unmet dependencies" in install.lower() or "remove is disabled" in install:
        cause = line_with(install, "Depends:", "Conflicts:", "Breaks:")[:200]
        is_broken = "--fix-broken" in install
        remedy = "run apt-get --fix-broken install" if is_broken else "install it by hand"
        return f"{'unmet dependency: ' + cause if cause else first_error(install)}; {remedy}"
    missing = line_with(install, *NOT_FOUND)
    if not missing and "Failed to fetch" not in install:
        return f"{first_error(install)}; repair that on the host, or install the package by hand"
    unread = [*failed_sources(update), *(f"{path} (malformed)" for path in malformed_files)]
    if not unread and line_with(update, "E: "):
        unread = [first_error(update)]
    hint = f"; sources that could not be read: {', '.join(unread[:3])}" if unread else ""
    cause = missing[:200] or first_error(install)
    return f"{cause}{hint}; repair apt's sources, or set p2p:aptMirror"
