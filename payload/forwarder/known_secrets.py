"""Finds known secrets in a text, in the forms in which programs print them."""

from __future__ import annotations

import contextlib
import json
import os
import re
from typing import Iterable, Iterator, Mapping
from urllib.parse import quote, quote_plus, unquote

MASK = "[secret]"
# This noncharacter replaces each character of a secret, so that positions in the text stay valid.
BLANK = "\uffff"
# Shorter secrets are not masked, because they would match ordinary words.
MIN_SECRET_LENGTH = 4
# A part of a secret URL's path or query is taken for a token from this length on.
MIN_TOKEN_LENGTH = 10
# What remains of a secret that was cut off is masked from this length on.
MIN_REST_LENGTH = 6
ELLIPSES = ("\u2026", "...")
PASSWORD = r"""://[^\s/"@:]*:([^\s/"]+)@"""
# Matches a credential inside a secret that is JSON, YAML or a list of variables.
FIELD = (
    r"""(?i)(?:key|token|secret|pass(?:word|phrase)?)["']? ?[:=] ?"""
    r"""("(?:[^"\\\n]|\\.)*"|[^\s,;&]+)"""
)
# Matches the names of variables that suggest a secret. It has the words of hosts/secrets.ts.
SECRET_NAME = r"(?i)auth|credential|key|pass|secret|token|webhook|dsn|(?<![a-z])pwd?$"


def in_variables(variables: Mapping[str, str]) -> Iterator[str]:
    """Yields the secrets among plain variables. Switches and the paths of files are none."""
    for name, value in variables.items():
        yield from re.findall(PASSWORD, value)
        is_path = value.startswith("/") and os.path.exists(value)
        if re.search(SECRET_NAME, name) and value.lower() not in ("true", "false") and not is_path:
            yield value


def url_parts(secret: str) -> set[str]:
    """Returns the parts of a secret's URLs that HTTP clients print without the host."""
    parts = set(re.findall(PASSWORD, secret))
    for target in re.findall(r"""(?i)https?://[^/?\s,]+/*([^\s,"'#]+)?""", secret):
        path, _, query = target.partition("?")
        path = path.rstrip("/")
        tokens = [*path.split("/"), *(pair.partition("=")[2] for pair in query.split("&"))]
        parts |= {"/" + path, query, *(one for one in tokens if len(one) >= MIN_TOKEN_LENGTH)}
    # Clients normalize the percent-encoding.
    decoded = {unquote(part) for part in parts}
    return parts | decoded | {quote(part, "/:@!$&()*+;=", errors="replace") for part in decoded}


def fields_of(secret: str) -> Iterator[str]:
    for value in re.findall(FIELD, secret):
        with contextlib.suppress(ValueError):
            yield json.loads(value) if value.startswith('"') else value.strip("'")


def forms_of(secrets: Iterable[str]) -> set[str]:
    values = [value for secret in secrets for value in (secret, *fields_of(secret))]
    lines = {line.strip() for value in values for line in value.splitlines()}
    lines |= {part for line in lines for part in url_parts(line)}
    forms = set()
    for line in lines:
        data = line.encode("utf-8", "replace")
        # Exceptions, JSON and URLs each escape special characters in their own way.
        escaped = (repr(line)[1:-1], repr(data)[2:-1], json.dumps(line)[1:-1])
        if len(line) >= MIN_SECRET_LENGTH:
            forms |= {line, *escaped, quote(data), quote(data, ""), quote_plus(data)}
    return forms


def starts_of(text: str, part: str) -> Iterator[int]:
    start = text.find(part)
    while start >= 0:
        yield start
        start = text.find(part, start + 1)


def beginnings_of(text: str, form: str) -> Iterator[tuple[int, int]]:
    """Yields the spans of a secret, and of its beginning where the text was cut after it."""
    text_end = len(text.rstrip())
    for start in starts_of(text, form[:MIN_REST_LENGTH]):
        pairs = enumerate(zip(form, text[start : start + len(form)]))
        length = next((at for at, (ours, found) in pairs if ours != found), len(form))
        end = min(start + length, len(text))
        if length == len(form) or end >= text_end or text.startswith(ELLIPSES, end):
            yield start, end


def blank(text: str, secrets: Iterable[str]) -> str:
    """Returns the text with BLANK for each character of a secret."""
    characters, backwards = list(text), text[::-1]
    for form in forms_of(secrets):
        ends = beginnings_of(backwards, form[::-1])
        spans = [(len(text) - end, len(text) - start) for start, end in ends]
        for start, end in (*beginnings_of(text, form), *spans):
            characters[start:end] = BLANK * (end - start)
    return "".join(characters)


def masked(blanked: str) -> str:
    return re.sub(BLANK + "+", MASK, blanked)
