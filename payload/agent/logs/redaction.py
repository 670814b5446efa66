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


def redact(text: str, secrets: list[str]) -> str:
    lines = {line.strip() for value in secrets for line in value.splitlines()}
    # PATTERNS find the secrets of other URLs by "/webhook" and "://", so no part may mask those.
    parts = {part for line in lines for part in url_parts(line)} - {"/webhook", "/webhooks"} - lines
    lines |= parts
    # An exception prints a value with its special characters escaped.
    forms = lines | {repr(line)[1:-1] for line in lines}
    for form in sorted(forms, key=len, reverse=True):
        if len(form) >= MIN_SECRET_LENGTH and form in text:
            text = re.sub(("(?<!:/)" if form in parts else "") + re.escape(form), MASK, text)
    text = journal.without_logins(text)
    for pattern in PATTERNS:
        text = re.sub(pattern, r"\1" + MASK, text)
    return text
