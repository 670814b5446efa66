"""Finds known secrets in a text, in the forms in which programs print them."""

from __future__ import annotations

import contextlib
import json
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

# hosts/secrets.ts explains these patterns, and test/payload/secretRule.test.ts compares the rules.
PASSWORD_NAME = r"pass(word|wd|phrase|code)|(^|[^a-z]|ssh)(pass|pwd|pw)$"
SECRET_NAME = (
    r"secret|credential|webhook|auth(?!or(?!i[sz]ation))|(api|private|access)_?key"
    r"|(tokens?|keys?|dsn|(?<!by)pass)(?![a-z])"
)
HARMLESS_KEY = r"(ssh|host|public|pub|authorized|storage|config)_?keys?"
HARMLESS_NAME = (
    r"(ssh|host|public|pub|storage|config)_?key$"
    r"|[^a-z](id|file|path|dir|name|seconds|ttl|enabled|generation|type|mode|method|sock)$"
)
NO_VALUE = r"(?i:|on|off|yes|no|true|false|none|null|~|<.*>|\$\{.*\}|withheld-by-p2p-fleet)"
VARIABLE = r"\$[A-Z_][A-Z\d_]*"
NUMBER = r"\d{1,5}(\.\d+)?"
FILE = r"(?a)(~|\.\.?|file:/{0,2}|/[\w.@-]+)(/[\w.@ -]*)+|/[a-z]+"
RANDOM = r"(?ia)\b(?=\w*\d)(?=\w*[a-z])\w{24,}"
SECRET_TEXTS = (
    r"-----BEGIN [A-Z ]*PRIVATE KEY-----|\btskey-[a-z]+-\w|\bAKIA[0-9A-Z]{16}\b",
    r"\b(gh[pousr]_|github_pat_|glpat-|xox[abp]-|hf_)[\w-]{20}",
    r"(?i)hooks\.slack\.com|/webhooks/",
    r"(?i)(^bearer|authorization\W{1,4}(bearer|basic))( |%20)[\w.~+/=-]{8}",
    r"(?is)https?://[^/]{0,256}@|://[^/:]{0,128}:(?!\d+/).{0,256}@",
    r"(?i)((token|secret|password|api[_-]?key|[?&](key|sig))="
    r"""|--[\w-]{0,40}(token|secret|password) )["']?[^\s"'$(/~-]\S{3}""",
)
PROXY_LOGIN = r"[^\s:@/]+:\S+@"


def is_secret_by_name(name: str, value: str) -> bool:
    """Returns whether the name suggests a secret, and the value is no switch, number or path."""
    words, text = re.sub(r"(?<=[a-z])(?=[A-Z])|[- ]", "_", name).lower(), value.strip()
    if re.search(HARMLESS_NAME, words) or re.fullmatch(f"{NO_VALUE}|{VARIABLE}", text):
        return False
    if re.fullmatch(FILE, text) and not re.search(RANDOM, text):
        return False
    if re.search(PASSWORD_NAME, words):
        return True
    is_named = re.search(SECRET_NAME, re.sub(HARMLESS_KEY, "", words))
    return bool(is_named) and not re.fullmatch(NUMBER, text)


def is_secret(name: str, value: str) -> bool:
    text = value.strip()
    if "proxy" in name.lower() and re.match(PROXY_LOGIN, text):
        return True
    return is_secret_by_name(name, text) or any(re.search(one, text) for one in SECRET_TEXTS)


def in_variables(variables: Mapping[str, str]) -> Iterator[str]:
    """Yields the secrets among plain variables. An address stays readable without its password."""
    for name, value in variables.items():
        yield from re.findall(PASSWORD, value)
        if is_secret(name, re.sub(PASSWORD, "://", value)):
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
