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
# This noncharacter replaces each character of a secret, so that positions in the text stay valid.
BLANK = "\uffff"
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


def merged(*versions: str) -> str:
    """Returns the text with every blank that one of its versions has."""
    return "".join(BLANK if BLANK in column else column[0] for column in zip(*versions))


def blank_known(text: str, secrets: list[str]) -> str:
    lines = {line.strip() for value in secrets for line in value.splitlines()}
    lines |= {part for line in lines for part in url_parts(line)}
    # An exception prints a value with its special characters escaped.
    forms = lines | {repr(line)[1:-1] for line in lines}
    present = [form for form in forms if len(form) >= MIN_SECRET_LENGTH and form in text]
    return merged(text, *(text.replace(form, BLANK * len(form)) for form in present))


def blank_patterns(text: str) -> str:
    for pattern in PATTERNS:
        text = re.sub(pattern, lambda found: found[1].ljust(len(found[0]), BLANK), text)
    return text


def redact(text: str, secrets: list[str]) -> str:
    # A known secret may contain the word by which a pattern finds another, or a space at which the
    # pattern would stop. So patterns search the text both with and without the known secrets.
    blanked = merged(blank_patterns(text), blank_patterns(blank_known(text, secrets)))
    return re.sub(BLANK + "+", MASK, blanked)
