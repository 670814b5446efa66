"""
Passes credentials for private repositories, package indexes and mirrors to git, pip and apt. They
arrive on the agent's stdin, and must not appear in a command line, a log or a permanent file.
"""

from __future__ import annotations

import os

from agent import journal
from agent.paths import AGENT_LOG, CACHE, RELEASES, STATE
from agent.system import files

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

APT_SOURCE = STATE + "/mirror.list"
REQUIREMENTS = CACHE + "/requirements.txt"
CONSTRAINTS = CACHE + "/constraints.txt"
INDEX, MIRROR, APT = "packageIndex", "mirror", "aptMirror"
# Each login has `user`, `password`, the URL (`address`) and the name of the `setting` it is for.
known: list[dict[str, str]] = []


def use(given: list[dict[str, str]]) -> None:
    known[:] = given
    journal.secrets += [one["password"] or one["user"] for one in given]


def forget() -> None:
    """Deletes the temporary files that pass credentials to apt and pip."""
    for path in (APT_SOURCE, REQUIREMENTS, CONSTRAINTS):
        files.remove_tree(path)


def of(setting: str) -> dict[str, str] | None:
    return next((one for one in known if one["setting"] == setting), None)


def origin(address: str) -> str:
    return "/".join(address.split("/", 3)[:3]).lower()


def quoted(text: str) -> str:
    import urllib.parse

    return urllib.parse.quote(text, safe="")


def restored(login: dict[str, str]) -> str:
    """Returns the login's URL with the user name and the password inserted."""
    userinfo = f"{quoted(login['user'])}:{quoted(login['password'])}"
    return login["address"].replace("://", f"://{userinfo}@", 1)


def git_address(login: dict[str, str]) -> str | None:
    address = login["address"]
    if login["setting"] == "source.repository":
        return address
    # pip's form is git+https://host/path@revision#egg=name.
    return address[4:].partition("#")[0].partition("@")[0] if address[:4] == "git+" else None


def for_git() -> dict[str, str]:
    """
    Returns environment variables that give git the logins through a credential helper. An empty
    helper comes first to disable the user's own helpers, which might store the password.
    """
    env, for_hosts, for_paths = {}, [], []
    for number, login in enumerate(known):
        address = git_address(login)
        if address:
            name = f"P2P_GIT_LOGIN_{number}"
            env[name] = f"username={login['user']}\npassword={login['password']}\n"
            helper = f'!f() {{ [ "$1" != get ] || printf %s "${name}"; }}; f'
            for_hosts.append((origin(address), helper))
            for_paths.append((address, helper))
    # Git LFS looks logins up by host only. Entries for full URLs come last, so they override those.
    settings = [
        f"credential.{address}.helper={value}".replace("'", "'\\''")
        for address, helper in for_hosts[::-1] + for_paths
        for value in ("", helper)
    ]
    if settings:
        env["GIT_CONFIG_PARAMETERS"] = " ".join(f"'{one}'" for one in settings)
    return env


def fits_netrc(login: dict[str, str]) -> bool:
    """Tells whether a login needs no quoting in a netrc file, as Python 3.10 supports none."""
    return all(
        word and word[0] not in "#\"'" and all(" " < one <= "~" and one != "\\" for one in word)
        for word in (login["user"], login["password"])
    )


def netrc() -> str:
    """Returns the package index's netrc entry, which keeps the login off pip's command lines."""
    import urllib.parse

    login = of(INDEX)
    if not login or not fits_netrc(login):
        return ""
    host = urllib.parse.urlsplit(login["address"]).hostname
    return f"machine {host} login {login['user']} password {login['password']}\n"


def with_index_login(command: list[str], env: dict[str, str]) -> list[str]:
    """Moves the index's URL, with its login, to `env` if a netrc file cannot hold that login."""
    login = of(INDEX)
    if not login or fits_netrc(login) or "--index-url" not in command:
        return command
    env["PIP_INDEX_URL"] = restored(login)
    index = command.index("--index-url")
    return command[:index] + command[index + 2 :]


def in_requirement(line: str) -> str:
    """Adds the login to a requirement's URL. Git URLs are skipped, as `ps` would show them."""
    for login in known:
        applies = login["setting"] == "requirements" and not git_address(login)
        if applies and login["address"] in line:
            return line.replace(login["address"], restored(login))
    return line


def in_apt_source(line: str) -> str:
    """Adds the mirror's login, URL-encoded twice for apt. auth.conf could not hold spaces."""
    login = of(APT)
    if not login:
        return line
    userinfo = quoted(quoted(login["user"])) + ":" + quoted(quoted(login["password"]))
    return line.replace("://", f"://{userinfo}@", 1)


def urlopen(request: Any, timeout: int, setting: str) -> Any:
    """Opens a URL. The login is sent only to the setting's own server, even after a redirect."""
    import base64
    import urllib.request

    login = of(setting)

    class Authorizer(urllib.request.BaseHandler):
        def http_request(self, one: urllib.request.Request) -> urllib.request.Request:
            if login and origin(one.full_url) == origin(login["address"]):
                userinfo = base64.b64encode(f"{login['user']}:{login['password']}".encode())
                one.add_unredirected_header("Authorization", "Basic " + userinfo.decode())
            return one

        https_request = http_request

    return urllib.request.build_opener(Authorizer).open(request, timeout=timeout)


def scrub(spec: dict[str, Any]) -> tuple[str, str] | None:
    """Hides the credentials that older versions of the agent wrote to logs and releases."""
    paths = [AGENT_LOG, AGENT_LOG + ".1"]
    if spec["source"]:
        reflogs = spec["source"]["path"] + "/.git/logs/refs/remotes/p2p-fleet"
        paths += [f"{top}/{name}" for top, _, names in os.walk(reflogs) for name in names]
    changed = [path for path in paths if mask_file(path)]
    # A rollback needs the release files unchanged, so restrict their mode instead of editing them.
    for path in files.matching(RELEASES + "/*/release.json"):
        text = files.text_of(path)
        if journal.without_logins(text) != text and os.stat(path).st_mode & 0o077:
            os.chown(path, files.account(spec["python"]["user"]).pw_uid, -1)
            os.chmod(path, 0o600)
            changed.append(path)
    return (f"in {len(changed)} files", "hidden") if changed else None


def mask_file(path: str) -> bool:
    """Masks the logins in a file. It writes in place, because the log is open."""
    if os.path.islink(path) or not os.path.isfile(path):
        return False
    with open(os.open(path, os.O_RDWR | os.O_NOFOLLOW), "r+b") as stream:
        text = os.fsdecode(stream.read())
        masked = journal.masked(text)
        if masked != text:
            stream.seek(0)
            stream.write(os.fsencode(masked))
            stream.truncate()
    return bool(masked != text)
