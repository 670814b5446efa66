"""
Removes secrets from a program's output. Whatever the agent or the exporter quotes passes `redact`
before it is cut. Commits, digests, names and paths that a run compares must not, because the
patterns would mask them.
"""

from __future__ import annotations

import contextlib
import json
import re
from typing import Any, Iterator, Mapping, Sequence

from agent import journal, state
from agent.paths import CURRENT, SECRET_ENV, SUPPORT
from agent.system import env_file, files
from forwarder import known_secrets
from forwarder.known_secrets import BLANK

# These patterns find secrets by their shape. Group 1 is kept, and the rest of the match is masked.
LOGINS = (journal.LOGIN, r"(?i)(\b(?:bearer|basic) )[\w.~+/=-]{8,}")
TOKENS = (
    r"(hooks\.slack\.com/|/webhooks?/)\S+",
    r"(://[^\s?]{1,300}\?)\S+",
    r"()(?<![A-Za-z\d])(?=[A-Za-z]*\d[A-Za-z]*\d)[A-Za-z\d]{20,}",
    r"()\bA[KS]IA[A-Z\d]{16}",
)
VALUE = r"""("[^"\n]*"|'[^'\n]*'|[^\s,;&]+)"""
# These pairs find a name, which is group 1, and the value that follows it.
NAMED_VALUES = (
    (r"""(?<![\w-])([A-Z\d_]+)(?:=|["']: ?)""", VALUE),
    (
        r"(?i)(?<![\w-])([\w-]*(?:key|token|secret|pass(?:word|wd|phrase)?|credentials?|auth))"
        r"""["']?(?:=|: ?| = )""",
        # The lookahead spares error messages such as "cannot get token: no module named x".
        r"(?i)(?!(?<=: )(?:name|cannot|unable|no|module|API|'\w+' object) )" + VALUE,
    ),
    (r"""(?i)(--[\w-]{0,40}(?:key|token|secret|password))(?:["'], ["']| )""", r"""([^\s"']+)"""),
)


def secret_variables(release: Mapping[str, Any]) -> list[str]:
    """Returns the secrets among a release's plain variables, and those of `.env.local`."""
    launch = release["launch"]
    variables = env_file.with_env_file(launch["environment"], launch["workingDirectory"])
    return list(known_secrets.in_variables(variables))


def secrets_in_files(release: Mapping[str, Any]) -> Iterator[str]:
    # Only root can read the agent's record, so the release's own list is used too.
    paths = {*state.load()["secrets"], *release.get("secrets", ())}
    paths.update(files.matching(SECRET_ENV + "*"))
    for path in paths:
        # The daemon could not have read a missing or damaged file either.
        with contextlib.suppress(OSError, ValueError):
            text = files.text_of(path)
            is_variables = path.startswith(SECRET_ENV)
            yield from json.loads(text).values() if is_variables else [text]
    for path in files.matching(SUPPORT + "/*/proxy.env"):
        with contextlib.suppress(OSError):
            yield from re.findall(known_secrets.PASSWORD, files.text_of(path))


def secrets_of(release: Mapping[str, Any] | None = None) -> list[str]:
    """Returns every secret that this host has from us, by default with its current release."""
    if release is None:
        with contextlib.suppress(OSError, ValueError):
            release = json.loads(files.text_of(CURRENT + "/release.json"))
    variables = secret_variables(release) if release else []
    return [*journal.secrets, *variables, *secrets_in_files(release or {})]


def merged(*versions: str) -> str:
    """Returns the text with every blank that one of its versions has."""
    return "".join(BLANK if BLANK in column else column[0] for column in zip(*versions))


def blank_values(text: str, name_pattern: str, value_pattern: str) -> str:
    """Blanks the values that their names make secrets. One that stays may contain further names."""
    characters, values, done = list(text), re.compile(value_pattern), 0
    for name in re.finditer(name_pattern, text):
        # Most names are harmless with any value, and the rest of a long line is not read for them.
        if name.end() < done or not known_secrets.is_secret_by_name(name[1], "text"):
            continue
        value = values.match(text, name.end())
        if value and known_secrets.is_secret_by_name(name[1], value[1].strip("\"'()[]}:")):
            start, done = value.span()
            characters[start:done] = BLANK * (done - start)
    return "".join(characters)


def blank_shapes(text: str, patterns: Sequence[str]) -> str:
    for pattern in patterns:
        text = re.sub(pattern, lambda found: found[1].ljust(len(found[0]), BLANK), text)
    return text


def blank_patterns(text: str) -> str:
    # The user of a login may look like a secret's name, and a long name may look like a token.
    text = blank_shapes(text, LOGINS)
    for name_pattern, value_pattern in NAMED_VALUES:
        text = blank_values(text, name_pattern, value_pattern)
    return blank_shapes(text, TOKENS)


def redact(text: str, secrets: list[str] | None = None) -> str:
    """Masks `secrets`, by default those of this host, and whatever has the shape of a secret."""
    if not text:
        return text
    known = known_secrets.blank(text, secrets_of() if secrets is None else secrets)
    if known == text:
        return known_secrets.masked(blank_patterns(text))
    # A known secret may contain the word by which a pattern finds another, or a space at which the
    # pattern would stop. So patterns search the text both with and without the known secrets.
    return known_secrets.masked(merged(blank_patterns(text), blank_patterns(known)))
