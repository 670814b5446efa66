"""
Handles logins for private repositories, indexes and mirrors. Specs have the addresses without them.
They come on the standard input of `prepare`, and reach no command line, log or lasting file.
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
INDEX, MIRROR, APT = "packageIndex", "mirror", "aptMirror"
# Each has `setting`, `address`, `user` and `password`.
known: list[dict[str, str]] = []


def use(given: list[dict[str, str]]) -> None:
    known[:] = given
    journal.secrets[:] = [one["password"] or one["user"] for one in given]


def forget() -> None:
    """Removes the files that programs read logins from."""
    for path in (APT_SOURCE, REQUIREMENTS):
        files.remove_tree(path)


def of(setting: str) -> dict[str, str] | None:
    return next((one for one in known if one["setting"] == setting), None)


def origin(address: str) -> str:
    return "/".join(address.split("/", 3)[:3]).lower()


def quoted(text: str) -> str:
    import urllib.parse

    return urllib.parse.quote(text, safe="")


def restored(login: dict[str, str]) -> str:
    words = f"{quoted(login['user'])}:{quoted(login['password'])}"
    return login["address"].replace("://", f"://{words}@", 1)


def git_address(login: dict[str, str]) -> str | None:
    address = login["address"]
    if login["setting"] == "source.repository":
        return address
    # pip's form is git+https://host/path@revision#egg=name.
    return address[4:].partition("#")[0].partition("@")[0] if address[:4] == "git+" else None


def for_git() -> dict[str, str]:
    """
    Returns the variables with which git, also pip's and LFS, gets the logins from a credential
    helper. The empty helper turns the user's own off for these addresses, so that none stores a
    password.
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
    # A later entry overrides earlier ones; LFS asks for the host alone.
    settings = [
        f"credential.{address}.helper={value}".replace("'", "'\\''")
        for address, helper in for_hosts[::-1] + for_paths
        for value in ("", helper)
    ]
    if settings:
        env["GIT_CONFIG_PARAMETERS"] = " ".join(f"'{one}'" for one in settings)
    return env


def fits_netrc(login: dict[str, str]) -> bool:
    """
    Tells whether a login can be written to a netrc file. The netrc of Python 3.10 has no quoting,
    and later ones give some characters a meaning.
    """
    return all(
        word and word[0] not in "#\"'" and all(" " < one <= "~" and one != "\\" for one in word)
        for word in (login["user"], login["password"])
    )


def netrc() -> str:
    """
    Returns the netrc entry for the index. The login is kept out of the address, which pip puts on
    the command line of its build steps.
    """
    import urllib.parse

    login = of(INDEX)
    if not login or not fits_netrc(login):
        return ""
    host = urllib.parse.urlsplit(login["address"]).hostname
    return f"machine {host} login {login['user']} password {login['password']}\n"


def with_index_login(command: list[str], env: dict[str, str]) -> list[str]:
    """Moves the index's address into `env` if netrc cannot hold its login."""
    login = of(INDEX)
    if not login or fits_netrc(login) or "--index-url" not in command:
        return command
    env["PIP_INDEX_URL"] = restored(login)
    at = command.index("--index-url")
    return command[:at] + command[at + 2 :]


def in_requirement(line: str) -> str:
    """Adds the login to a requirement, except for git: pip would put that on a command line."""
    for login in known:
        is_mine = login["setting"] == "requirements" and not git_address(login)
        if is_mine and login["address"] in line:
            return line.replace(login["address"], restored(login))
    return line


def in_apt_source(line: str) -> str:
    """
    Adds the mirror's login to a line of apt's sources. apt's auth.conf has no escapes for blanks,
    and its list of sources is decoded twice.
    """
    login = of(APT)
    if not login:
        return line
    words = quoted(quoted(login["user"])) + ":" + quoted(quoted(login["password"]))
    return line.replace("://", f"://{words}@", 1)


def urlopen(request: Any, timeout: int, setting: str) -> Any:
    """
    Opens a URL as urllib does. Only the setting's own server gets its login, also after a redirect.
    """
    import base64
    import urllib.request

    login = of(setting)

    class Authorizer(urllib.request.BaseHandler):
        def http_request(self, one: urllib.request.Request) -> urllib.request.Request:
            if login and origin(one.full_url) == origin(login["address"]):
                words = base64.b64encode(f"{login['user']}:{login['password']}".encode())
                one.add_unredirected_header("Authorization", "Basic " + words.decode())
            return one

        https_request = http_request

    return urllib.request.build_opener(Authorizer).open(request, timeout=timeout)


def scrub(spec: dict[str, Any]) -> tuple[str, str] | None:
    """Removes the logins that earlier agents wrote down."""
    paths = [AGENT_LOG, AGENT_LOG + ".1"]
    if spec["source"]:
        reflogs = spec["source"]["path"] + "/.git/logs/refs/remotes/p2p-fleet"
        paths += [f"{top}/{name}" for top, _, names in os.walk(reflogs) for name in names]
    changed = [path for path in paths if mask_file(path)]
    # A rollback needs these as they are.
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
