"""Checks the command that a remote rsync asks for: it may only send, and only from some folders."""

from __future__ import annotations

import glob
import json
import os
import re
import shlex
import shutil
import sys
from typing import NamedTuple
from urllib.parse import unquote

from forwarder.transfers import fatal_words
from forwarder.transfers.rsync_links import leads_inside

SYSTEM_PATH = "/usr/local/sbin:/usr/local/bin:/opt/homebrew/bin:/usr/sbin:/usr/bin:/sbin:/bin"
# This leaves out the options that follow links (L, k, K), read further files (C), or move the
# arguments into the data stream (s). After "e" come the client's capabilities.
SHORT_OPTIONS = re.compile(r"-([bcdgilmnopqrtuvxyzADEHIJNOSUWX]*)(?:e(\d*\.\d*)([A-Za-z]*))?")
# Others could change the opening of the protocol, which rsync_opening.py has to follow.
CAPABILITIES = "iLsfxCIvu"
LONG_OPTIONS = re.compile(
    r"--(timeout|bwlimit)=\d{1,9}|--(min|max)-size=[\w.]{1,20}|--log-format=(%[a-z]|X)"
    r"|--(list-only|numeric-ids|safe-links|size-only|inplace|append|partial|stats|no-r)"
    r"|--((no-)?specials|ignore-errors|(ignore|delete)-missing-args|(no-)?msgs2stderr|use-qsort)"
    r"|--(compress-level|checksum-seed)=-?\d{1,10}|--(info|debug)=[\w,]{1,200}"
)
# Some versions pass these on, although they act only at the receiver. The sender never sees them.
RECEIVER_OPTIONS = re.compile(r"-B\d+|-@-?\d+|--(suffix|modify-window|max-alloc)=.*")
# The same holds for this one, whose value is the next word.
BACKUP_FOLDER = "--backup-dir"
MAX_PATHS = 1000
# This file is beside the list of nodes; the agent writes it while transfers are on.
ACCESS_FILE = "transfers.json"
COPIER_FILE = "copier.py"
# This begins the version of a database that the standby asks for. A source of 0.4.0 takes that for
# another version than its own, and sends a snapshot.
FOR_STANDBY = "s"
# The command has the quoted path, then its version and maximum size, then rsync's own arguments.
COPY_COMMAND = re.compile(r"rsync --copy=([\w%.~-]+),([\w+-]*,\d{1,18}) (.*) \. \S+")


class Denied(Exception):
    """Signals that the command is not allowed; the text says why."""


class Access(NamedTuple):
    """Describes what other nodes may read. `home` is what `~` stands for."""

    folders: list[str]
    home: str

    @property
    def service(self) -> str:
        """Returns the ai-service folder."""
        return os.path.dirname(self.folders[0])

    def allows(self, path: str) -> bool:
        return leads_inside(path, self.folders, self.home)


class Sender(NamedTuple):
    """Holds a command line that is safe to run."""

    argv: list[str]
    paths: list[str]
    compresses: bool
    # It runs in the copier, which has to be asked to stop, so that it removes its snapshot.
    is_copy: bool = False
    # It sends a database to the standby, or to a new leader.
    is_for_standby: bool = False


def read_access(folder: str) -> Access:
    """
    Returns what other nodes may read. The file is read for each transfer, so that turning transfers
    off needs no restart. Raises Denied.
    """
    try:
        with open(os.path.join(folder, ACCESS_FILE), encoding="utf-8") as stream:
            access = json.load(stream)
        return Access(access["folders"], access["home"])
    except (OSError, ValueError, KeyError, TypeError) as error:
        raise Denied("transfers are off on this node (p2p:transfers)") from error


def sender_for(command: str, access: Access) -> Sender:
    """Returns the rsync process for a command as ssh would hand it to a shell. Raises Denied."""
    try:
        words = shlex.split(command)
    except ValueError as error:
        raise Denied(f"the command cannot be read: {error}") from error
    if words[:2] != ["rsync", "--server"]:
        raise Denied("only rsync is allowed; there is no shell")
    if words[2:3] != ["--sender"]:
        raise Denied("access is read-only")
    words = without_receiver_options(words)
    if "." not in words[:-1] or "\0" in command:
        raise Denied("the command names no path")
    dot = words.index(".")
    options = [checked_option(word) for word in words[3:dot]]
    letters = "".join(word.partition("e")[0] for word in options if not word.startswith("--"))
    if letters.count("z") > 1:
        raise Denied("the rsync option -zz is not allowed")
    paths = [path for word in words[dot + 1 :] for path in checked_paths(word, access)]
    if len(paths) > MAX_PATHS:
        raise Denied(f"more than {MAX_PATHS} paths; ask for their folder")
    argv = [find_rsync(), "--server", "--sender", *options, ".", *paths]
    return Sender(argv, paths, "z" in letters)


def without_receiver_options(words: list[str]) -> list[str]:
    """Returns a command without the options that a sender does not need. Paths follow the dot."""
    kept: list[str] = []
    rest = iter(words)
    for word in rest:
        if word == ".":
            return [*kept, word, *rest]
        if word == BACKUP_FOLDER:
            next(rest, None)
        elif not RECEIVER_OPTIONS.fullmatch(word):
            kept.append(word)
    return kept


def copy_sender_for(command: str, access: Access, folder: str) -> Sender | None:
    """
    Returns the process for a copy; None for another command. Raises Denied. The path is in the
    option, because versions of rsync quote their arguments in different ways.
    """
    copy = COPY_COMMAND.fullmatch(command)
    if copy is None:
        return None
    path, terms, options = copy.groups()
    path = unquote(path)
    full = os.path.join(access.service, path)
    if not os.path.isfile(os.path.join(folder, COPIER_FILE)):
        raise Denied("this node has no copier yet; run `up` for it")
    sender = sender_for(f"rsync {options} . {shlex.quote(full)}", access)
    if sender.paths != [full]:
        raise Denied("a copy has one file")
    copier = [sys.executable, "-IB", os.path.join(folder, COPIER_FILE), "send", "--"]
    argv = [*copier, fatal_words.encode(path), terms, *sender.argv[:-1]]
    return sender._replace(argv=argv, is_copy=True, is_for_standby=terms.startswith(FOR_STANDBY))


def find_rsync() -> str:
    rsync = shutil.which("rsync", path=SYSTEM_PATH)
    if rsync is None:
        raise Denied("rsync is not installed; the next `up` installs it")
    return rsync


def checked_option(word: str) -> str:
    if LONG_OPTIONS.fullmatch(word):
        return word
    short = SHORT_OPTIONS.fullmatch(word)
    if short is None or word == "-":
        raise Denied(f"the rsync option {word[:40]} is not allowed")
    letters, version, capabilities = short.groups()
    if version is None:
        return word
    return f"-{letters}e{version}" + "".join(one for one in capabilities if one in CAPABILITIES)


def checked_paths(word: str, access: Access) -> list[str]:
    """Returns what one argument names, with `~` and wildcards expanded as a shell would."""
    path = os.path.join(access.home, word[2:] if word.startswith("~/") else word)
    if ".." in path.split("/"):
        raise Denied(f"{word[:200]}: .. is not allowed")
    # This is checked before the wildcards too, so that they reveal nothing about other folders.
    require_inside(path, word, access)
    matches = [path] if os.path.lexists(path) else sorted(glob.glob(path)) or [path]
    for match in matches:
        require_inside(match, word, access)
    return matches


def require_inside(path: str, word: str, access: Access) -> None:
    if access.allows(path):
        return
    is_by_link = any(path.startswith(folder + "/") for folder in access.folders)
    why = ", by a link that is not followed (docs/reference/transfers.md)" if is_by_link else ""
    raise Denied(f"{word[:200]} is outside {' and '.join(access.folders)}{why}")
