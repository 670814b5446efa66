"""
Builds the installer's notes on programs that the daemon does not find. Runs say the same about the
hosts that they log in to (components/features/jobs/programs/notes.ts).
"""

from __future__ import annotations

from typing import Any, Iterator, Mapping

from node_folder import NodeFolder

from agent.facts import programs
from agent.takeover import succession

LINKS = "/usr/local/bin"
AT_EACH_START = (
    "With aws, each start of the daemon overwrites S3's candidate with the host's own if their"
    " sizes differ, even with an older one"
)


def missing(
    folder: NodeFolder, old_daemon: Mapping[str, Any] | None = None
) -> programs.MissingPrograms | None:
    python = folder.prepare["python"]
    request = {
        "user": python["user"],
        "python": python,
        "aiServicePath": folder.prepare["aiServicePath"],
        "daemonVariables": folder.activate["release"]["launch"]["environment"],
    }
    return programs.fact(request, old_daemon)


def about_aws(folder: NodeFolder) -> Iterator[str]:
    found = missing(folder)
    if not found or not found["awsFolder"]:
        return
    path, sudo = found["awsFolder"] + "/aws", "sudo " if found["needsSudo"] else ""
    yield (
        f"the daemon does not find {path}, so it uploads no trained candidate to S3."
        f" {AT_EACH_START}. To give it aws, run as {folder.prepare['python']['user']}:"
        f" {sudo}mkdir -p {LINKS} && {sudo}ln -sf {path} {LINKS}/aws"
    )


def about_old_daemon(folder: NodeFolder) -> Iterator[str]:
    found = missing(folder, succession.first_daemon())
    paths = found["lost"] if found else []
    if not paths:
        return
    warning = f". {AT_EACH_START}" if any(path.endswith("/aws") for path in paths) else ""
    yield (
        f"the new daemon does not find the old one's {', '.join(paths)};"
        f" link those that it needs into {LINKS}{warning}"
    )
