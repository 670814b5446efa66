"""Works around apt failures where that is safe, without changing the host's sources."""

from __future__ import annotations

import os
import time

from agent.journal import Failed
from agent.paths import STATE
from agent.system import apt_errors, files, logins
from agent.system.shell import run

SOURCES = "/etc/apt/sources.list.d"
USABLE_DIR = STATE + "/apt-sources"
PRIVATE_LISTS = STATE + "/apt-lists"
# Wait as long for the package lists' lock as apt itself waits for dpkg's lock.
LOCK_SECONDS = 60
# Finishes interrupted installations, and keeps locally modified configuration files.
CONFIGURE = ["dpkg", "--force-confdef", "--force-confold", "--configure", "-a"]


def download_lists(apt: list[str]) -> tuple[int, str]:
    """Runs `apt-get update`, and retries while the lists are locked, as on a first boot."""
    deadline = time.monotonic() + LOCK_SECONDS
    while True:
        code, output = run([*apt, "update"], timeout=180)
        if not code or apt_errors.LOCKED not in output or time.monotonic() > deadline:
            return code, output
        time.sleep(2)


def download_main_lists(apt: list[str]) -> None:
    """apt drops a whole suite if one component is missing, and a mirror may have only `main`."""
    whole = files.read(logins.APT_SOURCE) or b""
    main = whole.replace(b" main universe\n", b" main\n")
    if main != whole:
        files.write(logins.APT_SOURCE, main, 0o600)
        download_lists([*apt, "-o", "APT::Get::List-Cleanup=0"])
        files.write(logins.APT_SOURCE, whole, 0o600)


def update(apt: list[str], uses_mirror: bool) -> tuple[list[str], str, list[str]]:
    """Updates the package lists. Returns (apt command to use, output, skipped source files)."""
    code, output = download_lists(apt)
    skipped: list[str] = []
    if code and not uses_mirror:
        apt, skipped = without_malformed(apt)
        output = download_lists(apt)[1] if skipped else output
    if code and uses_mirror:
        download_main_lists(apt)
    if apt_errors.DAMAGED_LISTS in output:
        os.makedirs(PRIVATE_LISTS + "/partial", exist_ok=True)
        apt = [*apt, "-o", f"Dir::State::lists={PRIVATE_LISTS}"]
        output = download_lists(apt)[1]
    return apt, output, skipped


def parse_error(apt: list[str]) -> str:
    """Returns apt's error about its sources, or "" if it can parse them."""
    code, output = run([*apt, "--print-uris", "update"], quiet=True)
    return apt_errors.first_error(output) if code else ""


def without_malformed(apt: list[str]) -> tuple[list[str], list[str]]:
    """
    Returns an apt command that skips unparsable source files, and the paths that it skips. The
    files are symlinked into a private folder one by one, and each is kept if apt accepts it.
    """
    error = parse_error(apt)
    if not error or apt_errors.LOCKED in error:
        return apt, []
    files.remove_tree(USABLE_DIR)
    os.mkdir(USABLE_DIR)
    # List-Cleanup=0 keeps apt from deleting the package lists of the skipped sources.
    apt = [*apt, "-o", f"Dir::Etc::sourceparts={USABLE_DIR}", "-o", "APT::Get::List-Cleanup=0"]
    error = parse_error(apt)
    if error:
        raise Failed(f"apt-get: {error}; correct that file, or set p2p:aptMirror")
    skipped = []
    paths = sorted(files.matching(SOURCES + "/*.list") + files.matching(SOURCES + "/*.sources"))
    for path in sorted(
        paths, key=lambda one: not one.endswith(("debian.sources", "ubuntu.sources"))
    ):
        link = f"{USABLE_DIR}/{os.path.basename(path)}"
        os.symlink(path, link)
        if parse_error(apt):
            os.unlink(link)
            skipped.append(path)
    return apt, skipped


def install(command: list[str]) -> tuple[int, str]:
    """Runs an installation. If dpkg was interrupted earlier, it repairs that and retries."""
    code, output = run(command, timeout=300)
    if code and apt_errors.INTERRUPTED in output:
        repair = run(CONFIGURE, timeout=300)[1]
        code, output = run(command, timeout=300)
        if code and apt_errors.INTERRUPTED in output:
            output = f"{repair}\n{output}"
    return code, output
