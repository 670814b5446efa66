"""Removes secrets from the output of the daemon and user commands before it leaves the host."""

from __future__ import annotations

import contextlib
import re
from urllib.parse import quote, unquote

from agent import journal, state
from agent.facts import workload
from agent.release import daemon_env
from agent.release.content import Release
from agent.system import files

MASK = "[secret]"
# Shorter secrets are not masked, because they would match ordinary words.
MIN_SECRET_LENGTH = 4
# The last segment of a secret URL's path is taken for a token from this length on.
MIN_TOKEN_LENGTH = 10
SECRET_NAMES = (*daemon_env.SECRET_WORDS, "WEBHOOK", "DSN")
# These patterns find secrets by their shape. Group 1 is kept, and the rest of the match is masked.
PATTERNS = (
    journal.LOGIN,
    r"(?i)(\b(?:bearer|basic) )[\w.~+/=-]{8,}",
    r"""(?i)((?:key|token|secret|pass(?:word|wd|phrase)?|credentials?|auth)["']?(?:=|: ?| = ))"""
    # The lookahead spares error messages such as "cannot get token: no module named x".
    r"""(?!(?<=: )(?:name|cannot|no|module|'\w+' object) )(?:"[^"]*"|'[^']*'|[^\s,;&]+)""",
    r"""(?i)(--[\w-]{0,40}(?:key|token|secret|password)(?:["'], ["']| ))[^\s"']+""",
    r"(hooks\.slack\.com/|/webhooks?/)\S+",
    r"(://[^\s?]{1,300}\?)\S+",
    r"()(?<![A-Za-z\d])(?=[A-Za-z]*\d[A-Za-z]*\d)[A-Za-z\d]{20,}",
    r"()\bA[KS]IA[A-Z\d]{16}",
)


def secrets_of(release: Release) -> list[str]:
    """Returns the secret values that a release's programs may know."""
    launch = release["launch"]
    variables = workload.with_env_file(launch["environment"], launch["workingDirectory"])
    values = [
        value
        for name, value in variables.items()
        if any(word in name.upper() for word in SECRET_NAMES)
        and value.lower() not in workload.FLAGS
    ]
    values += [files.text_of(path) for path in state.load()["secrets"]]
    # Ignore a missing or damaged secrets file: the daemon could not have started with it.
    with contextlib.suppress(OSError, ValueError):
        values += daemon_env.secrets_of(dict(release)).values()
    return values


def url_parts(secret: str) -> set[str]:
    """Returns the parts of a secret's URLs that HTTP clients print without the host."""
    parts = set()
    for target in re.findall(r"""(?i)https?://[^/?\s,]+/*([^\s,"'#]+)?""", secret):
        path, _, query = target.partition("?")
        path = path.rstrip("/")
        token = path.rpartition("/")[2]
        parts |= {"/" + path, query, token if len(token) >= MIN_TOKEN_LENGTH else ""}
    # Clients normalize the percent-encoding.
    decoded = {unquote(part) for part in parts}
    return parts | decoded | {quote(part, "/:@!$&()*+;=", errors="replace") for part in decoded}


def spans_of_patterns(text: str) -> list[tuple[int, int]]:
    return [(one.end(1), one.end()) for pattern in PATTERNS for one in re.finditer(pattern, text)]


def masked(text: str, spans: list[tuple[int, int]]) -> str:
    """Replaces each span with MASK. Spans that overlap share one mask."""
    pieces, position = [], 0
    for start, end in sorted(spans):
        if start >= position:
            pieces += [text[position:start], MASK]
        position = max(position, end)
    return "".join(pieces) + text[position:]


def redact(text: str, secrets: list[str]) -> str:
    lines = {line.strip() for value in secrets for line in value.splitlines()}
    lines |= {part for line in lines for part in url_parts(line)}
    # An exception prints a value with its special characters escaped.
    forms = lines | {repr(line)[1:-1] for line in lines}
    present = [form for form in forms if len(form) >= MIN_SECRET_LENGTH and form in text]
    known = [one.span() for form in present for one in re.finditer(re.escape(form), text)]
    # Search the original text, because a mask may hide the words by which a pattern finds a secret.
    text = masked(text, known + spans_of_patterns(text))
    # Search again, because a space within a known secret has ended the first match too early.
    return masked(text, spans_of_patterns(text))
