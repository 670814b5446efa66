"""
Checks the filter rules with which an rsync client opens its data stream.

They are not part of the command line, and a merge rule makes the sender read any file and quote
it in an error message. Only include and exclude patterns pass.
"""

from __future__ import annotations

import re

from forwarder.transfers.rsync_command import Denied

MAX_OPENING = 64 << 10
# From this protocol version on, the sender announces flags, and the client sends frames.
FRAMED = 30
# This is the flag by which both sides agree to exchange lists of checksums and compressions.
NEGOTIATES = 0x80
DATA_FRAME = 7
# This is enough of the sender's output for its protocol version and flags.
SENDER_BYTES = 6
# A pattern may have modifiers, such as the "p" that --partial-dir adds. "C" would read files.
PATTERN_RULE = re.compile(rb"[+-][/!xsrp]{0,6} ")


def checked_length(client: bytes, sender: bytes, compresses: bool) -> int | None:
    """
    Returns how many of the client's first bytes may go to the sender now; None once all may.
    `sender` is the beginning of the sender's output. Raises Denied.
    """
    if len(client) > MAX_OPENING:
        raise Denied("too many filter rules")
    if len(client) <= 4 or len(sender) < SENDER_BYTES:
        return min(len(client), 4)
    version = min(number(client[:4]), number(sender[:4]))
    if version < FRAMED:
        return None if rules_end(client[4:]) else 4
    at = 4
    flags = sender[5] if sender[4] & 0x80 else sender[4]
    for _ in range(1 + compresses if flags & NEGOTIATES else 0):
        end = string_end(client, at)
        if end > len(client):
            return at
        at = end
    return None if rules_end(unframed(client[at:])) else at


def number(data: bytes) -> int:
    return int.from_bytes(data, "little", signed=True)


def string_end(data: bytes, at: int) -> int:
    """
    Returns where a string with a length of one or two bytes ends; beyond the data if it is cut.
    """
    first, second = data[at : at + 2].ljust(2, b"\0")
    return at + 2 + ((first & 0x7F) << 8) + second if first & 0x80 else at + 1 + first


def unframed(data: bytes) -> bytes:
    """Returns the contents of the data frames at the beginning, up to the end of the rules."""
    content, at = b"", 0
    while at + 4 <= len(data) and not rules_end(content):
        if data[at + 3] != DATA_FRAME:
            raise Denied("this is not rsync's protocol")
        end = at + 4 + int.from_bytes(data[at : at + 3], "little")
        content, at = content + data[at + 4 : end], end
    return content


def rules_end(data: bytes) -> bool:
    """
    Tells whether the whole list of rules has arrived. Raises Denied for a rule that is no pattern.
    """
    at = 0
    while at + 4 <= len(data):
        length = number(data[at : at + 4])
        if length == 0:
            return True
        rule = data[at + 4 : at + 4 + length]
        if length < 3 or (len(rule) == length and not PATTERN_RULE.match(rule)):
            raise Denied("only --include and --exclude patterns are allowed as filters")
        at += 4 + length
    return False
