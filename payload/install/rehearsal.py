"""
Makes a dry run on a Mac for `install.sh --check`: tests access to the Git repository, creates a
temporary venv, and runs pip in it. Each step runs as the same user as in a real installation.
"""

from __future__ import annotations

import os
import tempfile
from typing import Any, Iterator

from node_folder import NodeFolder

from agent import journal
from agent.git import git, git_command, git_remote
from agent.paths import PYTHON
from agent.python import pip_config, pip_errors, pip_wheels, requirements, venv
from agent.source import obstacles
from agent.system import as_user, contents, logins, shell


def problems(folder: NodeFolder, python: str) -> list[str]:
    logins.use(folder.logins())
    journal.secrets += folder.prepare.get("addressTokens", [])
    found = []
    for trial in (source_problems(folder.prepare), venv_problems(folder.prepare["python"], python)):
        try:
            found += list(trial)
        except journal.Failed as error:
            found.append(str(error))
    return [journal.masked(problem) for problem in found]


def source_problems(spec: dict[str, Any]) -> Iterator[str]:
    """Yields the reasons why the configured commit could not be fetched or checked out."""
    wanted = spec["source"]
    head = wanted and git_command.commit(wanted["path"], contents.ours(), wanted["owner"])
    if not wanted or (head and head["commit"] == wanted["commit"]):
        # The checkout will not change, so its requirements file can be validated now.
        requirements.read(spec["python"].get("requirements"), spec["aiServicePath"])
        return
    path, owner, commit = wanted["path"], wanted["owner"], wanted["commit"]
    if head:
        found = obstacles.fact(path, owner, head["commit"], commit)
        yield from (str(one["text"]) for one in found if one["isCertain"])
    elif os.path.isdir(path) and os.listdir(path) and not os.path.isdir(path + "/.git"):
        yield f"{path} is not empty and not a checkout; move it away, or remove p2p:source"
    repository, url = git.Repository(path if head else "/", owner), wanted["repository"]
    if git_remote.host_of(url) and not (head and repository.has(commit)):
        code, output = repository.run("ls-remote", url, "HEAD")
        if code:
            why = git_remote.refused_token(output) or shell.last_words(output)
            yield f"{owner} cannot fetch from {url}: {why}"


def venv_problems(spec: dict[str, Any], interpreter: str) -> Iterator[str]:
    """Installs the daemon's missing dependencies into a temporary venv, and yields any error."""
    user = spec["user"]
    lacking = venv.missing(
        PYTHON if venv.ask(PYTHON, user) else interpreter, spec["required"], user
    )
    with tempfile.TemporaryDirectory(dir="/var/tmp") as temp_dir:
        os.chmod(temp_dir, 0o755)
        os.mkdir(folder := temp_dir + "/venv")
        as_user.give(folder, user)
        options = ["--without-pip", "--system-site-packages"]
        shell.must([interpreter, "-IBm", "venv", *options, folder], user=user, quiet=True)
        python = folder + "/bin/python"
        # Skip the test if this Python has no pip, because installing pip would change the machine.
        if not lacking or not (
            pip_wheels.bundled_with(python, user) or pip_wheels.is_installed(python, user)
        ):
            return
        command = [*venv.pip_install(spec, None, python), "--no-cache-dir", "--ignore-installed"]
        command += sorted(spec["required"][name] for name in lacking)
        variables = pip_config.variables(spec)
        code, output = as_user.pip(command, user, 400, variables, work=temp_dir + "/work")
        if code:
            yield f"pip: {pip_errors.explain(output)}"
