"""
Makes a follower forget that it was the leader. The daemon stores a forced self-election in its
database, so a release that elects itself would otherwise leave a second leader after its rollback.
Example: B makes w1 lead beside h1, and is rolled back. After this reset, w1 follows h1 again.
Rules: payload/agent/release/README.md
"""

from __future__ import annotations

from agent.journal import say
from agent.network import http_get
from agent.release import leadership, release
from agent.system import files

TOKEN_FILE = "RINGRIFT_CLUSTER_AUTH_TOKEN_FILE"
TIMEOUT_SECONDS = 8


def reset(digest: str, address: str, port: int) -> None:
    """
    Resets the election of the daemon that has just started with this release, unless it should
    lead. A failure fails no rollback, because runs and alerts report a second leader anyway.
    """
    content = release.load(digest)
    if leadership.leads(content):
        return
    lines = ["POST /election/reset HTTP/1.0", "Content-Length: 0"]
    try:
        if path := content["launch"]["environment"].get(TOKEN_FILE):
            lines.append(f"Authorization: Bearer {files.text_of(path).strip()}")
        with http_get.connect(address, port, TIMEOUT_SECONDS) as link:
            say("the reset of the election has the status", http_get.ask(link, lines)[0])
    except (OSError, ValueError) as error:
        say("the election could not be reset:", error)
