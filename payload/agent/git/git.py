"""Runs git as a checkout's owner, and removes the lock files of git commands that were killed."""

from __future__ import annotations

import contextlib
import os
import sys
import time

from agent import state
from agent.git import git_command
from agent.journal import Failed, Held, say
from agent.machine import inspection
from agent.macos import IS_MAC
from agent.system import files, logins, shell
from forwarder import atomic

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Iterator

REFS = "refs/p2p-fleet/"
REMOTE_REFS = "refs/remotes/p2p-fleet/"
# Files and branches that preserve a user's local work get this marker in their names.
SAVED = "p2p-saved-"
TIMEOUT_SECONDS = 300
NO_WAY = "check that this host can reach the address in p2p:source, or give it a proxy"
INDEX_LOCK, HEAD_LOCK = "index.lock", "HEAD.lock"
REF_LOCKS = ("packed-refs.lock", REFS + "*.lock", REMOTE_REFS + "**/*.lock")


class Repository:
    def __init__(self, path: str, owner: str, settings: list[str] | None = None) -> None:
        self.path, self.owner, self.settings = path, owner, settings or []
        self.folders: list[str] = []

    def run(self, *args: str, stdin: bytes = b"", index: str | None = None) -> tuple[int, str]:
        """Runs git, and returns its exit code with stdout, or with stderr if it failed."""
        # The import is deferred, because it is slow and most status queries do not need it.
        import subprocess

        from agent.git import git_stall

        account = git_command.account(self.owner)
        env = dict(git_command.environment(account), GIT_LITERAL_PATHSPECS="1")
        env.update(logins.for_git())
        if index:
            env["GIT_INDEX_FILE"] = index
        command = git_command.command(self.path, *args)
        command[1:1] = [word for setting in self.settings for word in ("-c", setting)]
        become = account and (lambda: shell.become(account))
        try:
            if args[0] in ("fetch", "ls-remote"):
                done = git_stall.run(command, TIMEOUT_SECONDS, env=env, preexec_fn=become)
            else:
                done = subprocess.run(
                    command,
                    input=stdin,
                    capture_output=True,
                    timeout=TIMEOUT_SECONDS,
                    env=env,
                    preexec_fn=become,
                    check=False,
                )
        except git_stall.Stalled:
            return -9, f"the server has sent nothing for {git_stall.QUIET_SECONDS:g} s; {NO_WAY}"
        except subprocess.TimeoutExpired:
            return -9, "out of time"
        except OSError as error:
            return 127, str(error)
        if done.returncode:
            stderr = done.stderr.decode("utf-8", "replace")
            say("$ git", args[0], "->", done.returncode, stderr[-4000:])
            return done.returncode, stderr
        return 0, os.fsdecode(done.stdout)

    def must(self, *args: str, stdin: bytes = b"", index: str | None = None) -> str:
        return checked(*self.run(*args, stdin=stdin, index=index))

    def write(self, locks: tuple[str, ...], *args: str, stdin: bytes = b"") -> tuple[int, str]:
        """
        Runs a git command that writes, and syncs the files that it locks. `locks` are glob patterns
        in .git; they are recorded first, so that `remove_our_locks` can clean up after a crash.
        """
        import glob

        remove_our_locks()
        patterns = [f"{glob.escape(top)}/{lock}" for top in self.git_folders() for lock in locks]
        record = {"path": self.path, "patterns": patterns, "others": matching(patterns)}
        state.update(runningGit=dict(record, since=time.time()))
        code, output = self.run(*args, stdin=stdin)
        atomic.flush_all(matching([pattern[: -len(".lock")] for pattern in patterns]))
        if code >= 0:
            state.update(runningGit=None)
        return code, output

    @contextlib.contextmanager
    def as_owner(self) -> Iterator[None]:
        """Runs the `with` block as the checkout's owner, and then regains root."""
        account = git_command.account(self.owner)
        if not account:
            yield
            return
        group = os.getegid()
        try:
            shell.with_group(os.initgroups, account)
            act_as(account.pw_uid, account.pw_gid)
            yield
        finally:
            os.seteuid(0)
            act_as(0, group)
            os.initgroups("root", group)

    def init(self) -> None:
        """Runs `git init` without the host's template, which may add hooks and settings."""
        git_dir = self.path + "/.git"
        if files.read(git_dir + "/HEAD") == b"" and not files.matching(git_dir + "/objects/*/*"):
            # A power cut during an earlier `init` left HEAD empty, and git would not rewrite it.
            os.unlink(git_dir + "/HEAD")
        code, output = self.run("init", "-q", "--template=")
        if not code or "chmod" not in output:
            checked(code, output)
            atomic.flush_all([git_dir + "/HEAD", git_dir + "/config", git_dir])
            return
        # `git init` fails on a volume that refuses chmod, so create the repository by hand.
        for name in ("objects", "refs/heads"):
            files.make_dirs(f"{git_dir}/{name}", self.owner)
        texts = {"config": b"[core]\n\tfilemode = false\n", "HEAD": b"ref: refs/heads/master\n"}
        for name, text in texts.items():
            files.write(f"{git_dir}/{name}", text, owner=self.owner)

    def git_folders(self) -> list[str]:
        """Returns the git directory, followed by the common directory of a linked work tree."""
        git_dir = self.path + "/.git"
        if os.path.isdir(git_dir) and not os.path.exists(git_dir + "/commondir"):
            return [git_dir]
        if not self.folders:
            names = self.must("rev-parse", "--git-dir", "--git-common-dir").splitlines()
            self.folders = list(dict.fromkeys(os.path.join(self.path, name) for name in names))
        return self.folders

    def head(self) -> str | None:
        # Our checkouts leave HEAD detached, so it can usually be read without running git.
        with contextlib.suppress(OSError):
            text: str = files.text_of(self.path + "/.git/HEAD").strip()
            if is_id(text):
                return text
        code, output = self.run("rev-parse", "-q", "--verify", "HEAD")
        return None if code else output.strip()

    def has(self, commit: str) -> bool:
        return self.run("cat-file", "-e", commit + "^{commit}")[0] == 0

    def has_whole(self, commit: str) -> bool:
        """Tells whether a commit and all of its objects are present."""
        return self.run("rev-list", "--objects", "--quiet", commit, "--not", "--all")[0] == 0

    def is_shallow(self) -> bool:
        return os.path.exists(self.git_folders()[-1] + "/shallow")

    def keeps(self, commit: str) -> bool:
        """Tells whether a commit has a ref below REFS. Packed refs are not checked."""
        return os.path.exists(f"{self.git_folders()[-1]}/{REFS}{commit}")

    def refs(self, *prefixes: str) -> list[str]:
        return self.must("for-each-ref", "--format=%(refname)", *prefixes).split()

    def remember(self) -> None:
        """Records the checkout's path, so that uninstalling can remove our refs from it."""
        known = state.load().get("checkouts", {})
        if known.get(self.path) != self.owner:
            state.update(checkouts={**known, self.path: self.owner})

    def keep(self, commits: set[str], if_there: set[str]) -> None:
        """Protects `commits`, and those of `if_there` that exist, from gc. Drops our other refs."""
        have = {ref[len(REFS) :] for ref in self.refs(REFS)}
        wanted = commits | {one for one in if_there - commits if one in have or self.has(one)}
        lines = [f"update {REFS}{one} {one}" for one in wanted - have]
        self.update_refs(lines + [f"delete {REFS}{one}" for one in have - wanted])

    def update_refs(self, lines: list[str]) -> None:
        if lines:
            text = "".join(line + "\n" for line in lines).encode()
            checked(*self.write(REF_LOCKS, "update-ref", "--stdin", stdin=text))


def is_id(text: str) -> bool:
    return len(text) in (40, 64) and not text.strip("0123456789abcdef")


def saved_name() -> str:
    return f"{SAVED}{time.time_ns()}"


def reason(output: str) -> str:
    """Returns git's first error, the two lines before it (as from ssh), and its last error."""
    from agent.system import redaction

    lines = [line.strip() for line in redaction.redact(output).splitlines()]
    lines = [one for one in lines if one and not one.lower().startswith(("warning:", "hint:"))]
    errors = [index for index, line in enumerate(lines) if line.startswith(("fatal:", "error:"))]
    if not errors:
        return str(shell.last_words(output))
    # After "unable to connect to HOST:", the cause is on the next line.
    first, last = (
        " ".join(lines[index : index + (2 if lines[index].endswith(":") else 1)])
        for index in (errors[0], errors[-1])
    )
    relevant = [*lines[max(0, errors[0] - 2) : errors[0]], first, last]
    return "; ".join(dict.fromkeys(without_middle(line).rstrip(".") for line in relevant))


def without_middle(line: str, most: int = 300) -> str:
    """Shortens a long line in its middle, because git names the cause at its end."""
    return line if len(line) <= most else f"{line[: most // 2]}...{line[3 - most // 2 :]}"


def checked(code: int, output: str) -> str:
    if code:
        raise Failed(f"git: exit {code}: {reason(output)}")
    return output


def at(path: str, owner: str) -> Repository:
    """Returns the repository at `path`, or an enclosing one that tracks files in that folder."""
    here = Repository(path, owner)
    if not os.path.lexists(path + "/.git"):
        code, output = here.run("rev-parse", "--show-toplevel")
        if code == 0 and here.run("ls-files")[1]:
            return Repository(output.rstrip("\n"), owner)
    return here


def act_as(uid: int, gid: int) -> None:
    """Drops privileges temporarily. Root remains the saved user ID, or the real one on macOS."""
    if sys.platform == "darwin" or IS_MAC:
        os.setegid(gid)
        os.seteuid(uid)
    else:
        os.setresgid(gid, gid, -1)
        os.setresuid(uid, uid, 0)


def matching(patterns: list[str]) -> list[str]:
    import glob

    return [path for pattern in patterns for path in glob.glob(pattern, recursive=True)]


def is_git_running_in(path: str) -> bool:
    top = os.path.realpath(path) + "/"
    return any(
        (inspection.link_of(pid, "cwd") + "/").startswith(top)
        for pid, argv in inspection.processes()
        if os.path.basename(argv[0]).partition("-")[0] == "git"
    )


def remove_our_locks() -> None:
    """Removes stale locks that appeared while our last, killed git command was running."""
    record = state.load().get("runningGit")
    if not record:
        return
    # Wait for git to exit, because it may have outlived the agent that started it.
    for _ in range(120):
        locks = [path for path in matching(record["patterns"]) if path not in record["others"]]
        if not locks or not is_git_running_in(record["path"]):
            break
        time.sleep(0.5)
    else:
        raise Failed(f"another git is working in {record['path']}, which has {locks[0]}")
    for path in locks:
        if -2 <= os.path.getmtime(path) - record["since"] <= TIMEOUT_SECONDS + 2:
            say("removing the lock of an interrupted git:", path)
            os.unlink(path)
    state.update(runningGit=None)


def check_new_checkout(path: str) -> None:
    if os.path.isdir(path) and os.listdir(path) and not os.path.isdir(path + "/.git"):
        raise Held(f"{path} is not empty and not a checkout; move it away, or remove p2p:source")
