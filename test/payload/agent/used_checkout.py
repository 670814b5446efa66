"""A team's repository and a host's checkout of it, which the agent's own code releases to."""

import os
import pwd
import shutil
import subprocess
import tempfile
from pathlib import Path
from unittest import mock

from private import ROOT

# isort: split
from agent import state
from agent.git import checkout, git, git_command, next_source
from agent.journal import Run
from agent.paths import CURRENT
from agent.source import obstacles, source
from agent.switch import switch_steps, switch_undo, switching

IS_ROOT = os.getuid() == 0
ME = pwd.getpwuid(os.getuid()).pw_name
# With root, files of root's are foreign to the checkout's owner.
OTHER = "nobody" if IS_ROOT else ME
SETTINGS = ("user.name=t", "user.email=t@example.org", "safe.directory=*", "gc.auto=0")


def run_git(top, *words, stdin=None):
    options = [word for setting in SETTINGS for word in ("-c", setting)]
    command = ["git", *options, f"--git-dir={top}/.git", f"--work-tree={top}", "-C", top, *words]
    done = subprocess.run(command, input=stdin, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stdout.strip()


def write(top, texts):
    for name, text in texts.items():
        (top / name).parent.mkdir(parents=True, exist_ok=True)
        (top / name).write_text(text)


def publish(origin, trees):
    """One commit for each tree, of which a text is a file, `->X` a link, and `@ID` a submodule."""
    run_git(origin, "init", "-q", "--template=")
    stream = ""
    for tree in trees:
        stream += "commit refs/heads/main\ncommitter t <t@example.org> 1 +0000\ndata 0\ndeleteall\n"
        for path, text in tree.items():
            if text.startswith("@"):
                stream += f"M 160000 {text[1:]} {path}\n"
                continue
            mode = "120000" if text.startswith("->") else "100755" if "#!" in text else "100644"
            data = text.replace("->", "")
            stream += f"M {mode} inline {path}\ndata {len(data)}\n{data}\n"
    run_git(origin, "fast-import", "--quiet", stdin=stream)
    return run_git(origin, "rev-list", "--reverse", "main").split()


class Host:
    """Runs the first of the trees. A release's digest is its commit here."""

    def __init__(self, test, trees, owner=ME, is_clone=False):
        os.chmod(ROOT, 0o755)
        self.folder = Path(tempfile.mkdtemp(dir=ROOT))
        self.folder.chmod(0o755)
        self.origin, self.top = self.folder / "origin", self.folder / "checkout"
        self.origin.mkdir()
        self.commits, self.owner = publish(self.origin, trees), owner
        self.url, self.notes = f"file://{self.origin}", []
        self.repository = git.Repository(str(self.top), owner)
        test.addCleanup(shutil.rmtree, self.folder)
        test.addCleanup(state.save, state.load())
        test.addCleanup(next_source.discard)
        for patch in (
            mock.patch("agent.release.release.load", self.release_of),
            mock.patch("agent.system.files.write", lambda path, data: Path(path).write_bytes(data)),
            mock.patch("agent.source.obstacles.LOCK_SECONDS", 0),
            mock.patch("builtins.print"),
        ):
            patch.start()
            test.addCleanup(patch.stop)
        if is_clone:
            subprocess.run(["git", "clone", "-q", "-b", "main", self.url, self.top], check=True)
            self.git("reset", "-q", "--hard", self.commits[0])
        state.update(good=None, previous=None)
        self.prepare(self.commits[0])
        state.update(good=self.commits[0])
        os.symlink("releases/x", CURRENT)
        test.addCleanup(os.unlink, CURRENT)

    def release_of(self, commit):
        environment = {"RINGRIFT_BUILD_VERSION": commit}
        launch = {"workingDirectory": str(self.top), "environment": environment}
        return {"launch": launch, "user": self.owner}

    def git(self, *words):
        result = run_git(self.top, *words)
        self.give()
        return result

    def give(self):
        """Makes everything the owner's, as if the owner had written it."""
        if self.owner != ME:
            subprocess.run(["chown", "-hR", self.owner, self.folder], check=True)

    def prepare(self, commit):
        spec = {"path": str(self.top), "owner": self.owner, "repository": self.url}
        source.converge(dict(spec, commit=commit), None, note=self.notes.append)
        next_source.mark_ready(commit)

    def plan(self, commit, action="up"):
        """The checks of `activate`."""
        good, head = state.load()["good"], self.repository.head()
        switch = {
            "action": action,
            "head": None if head == commit else head,
            "target": {"digest": commit, "commit": commit},
            "fallback": {"digest": good, "commit": good},
        }
        switching.check_checkout(switch)
        next_source.discard()
        return switch

    def move(self, switch):
        if switch["head"]:
            commit = switch["target"]["commit"]
            switch_steps.move(Run("activate", "n"), self.repository, switch["head"], commit)

    def confirm(self, switch):
        good = switch["target"]["digest"]
        state.update(good=good, previous=dict(switch["fallback"], replacedBy=good))
        checkout.forget(self.repository)

    def undo(self, switch):
        run = Run("activate", "n")
        switch_undo.move_back(run, switch)
        checkout.forget(self.repository)
        self.notes += run.notes

    def ship(self, commit):
        self.prepare(commit)
        switch = self.plan(commit)
        self.move(switch)
        self.confirm(switch)

    def obstacles(self, commit):
        return obstacles.fact(str(self.top), self.owner, self.repository.head(), commit)

    def preview(self, commit):
        return " ".join(obstacle["text"] for obstacle in self.obstacles(commit))

    def is_dirty(self):
        return git_command.commit(str(self.top), [], self.owner)["dirty"]

    def link_to_volume(self, name):
        volume = Path(tempfile.mkdtemp(dir=self.folder)) / "volume"
        volume.parent.chmod(0o755)
        (self.top / name).mkdir(parents=True, exist_ok=True)
        (self.top / name).rename(volume)
        (self.top / name).symlink_to(volume)
        return volume

    def at(self, path):
        """In the notation of `publish`; None where there is no file."""
        place = self.top / path
        if place.is_symlink():
            return "->" + os.readlink(place)
        return place.read_text() if place.is_file() else None
