"""Recognizes that a git server has refused a token. cli/deploy/gitToken.ts has the same rules."""

from __future__ import annotations

import re

# GitHub and GitLab answer an expired, a revoked and a mistyped token alike, with HTTP 401.
REFUSED = (
    r"(?im)^ *(fatal: Authentication failed.*|fatal: .*returned error: 401.*"
    r"|remote: .*token (has |is |was )?(been )?(expired|revoked).*)"
)
# GitHub can also send this with HTTP 401.
MISSING = "Repository not found"


def refusal_in(output: str) -> str | None:
    """Returns the line of git's output which shows that the token was refused, if there is one."""
    found = None if MISSING in output else re.search(REFUSED, output)
    return found.group(1).strip() if found else None


def explain(output: str, remedy: str) -> str | None:
    """Describes a refused token. git's own words come last, because screens shorten long errors."""
    from agent.system import redaction

    refusal = redaction.redact(refusal_in(output) or "") or None
    return refusal and f"the git token has expired, was revoked or is wrong; {remedy} ({refusal})"
