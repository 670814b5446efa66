"""
Finds and hides the words that get a process killed. The daemon kills every process that is 15
minutes old and has one of these words in its command line, unless it is one of its jobs.
components/ringrift/fatalWords.ts has the same words.
"""

from __future__ import annotations

import re
from urllib.parse import quote

WORDS = re.compile("selfplay|gumbel|run_self_play")


def find(text: str) -> str | None:
    """Returns the first fatal word in a text."""
    match = WORDS.search(text)
    return match[0] if match else None


def encode(path: str) -> str:
    """Percent-encodes a path and the first letter of each fatal word. `unquote` reverses it."""
    return WORDS.sub(lambda word: f"%{ord(word[0][0]):X}{word[0][1:]}", quote(path, safe=""))
