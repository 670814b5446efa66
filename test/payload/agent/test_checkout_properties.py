"""
Random releases and rollbacks on checkouts that a team has used at random. After each, the files
are those of one commit, and all that the team has written is still there. SEED and CASES give other
inputs.
"""

import os
import random
import unittest
from contextlib import suppress
from unittest import mock

from used_checkout import IS_ROOT, ME, OTHER, Host, run_git, write

# isort: split
from agent import state
from agent.git import git
from agent.journal import Failed, Held

SEED, CASES = int(os.environ.get("SEED", "1")), int(os.environ.get("CASES", "6"))
FOLDERS = ("app", "data", "data/deep", "models")
PATHS = ("a", "b c", "app/x", "app/y", "app/y/z", "data/s", "data/deep/t", "models/m", "rules")
TEXTS = ("1", "2", "3", "#!", "->nowhere", "@" + "a" * 40, "@" + "b" * 40)


def next_tree(rng, tree):
    tree = dict(tree)
    for path in rng.sample(PATHS, rng.randint(1, 3) if tree else len(PATHS)):
        tree = {one: text for one, text in tree.items() if not is_related(one, path)}
        if rng.random() < 0.8:
            tree[path] = rng.choice(TEXTS if path in ("rules", "app/y") else TEXTS[:5])
    return tree


def is_related(one, other):
    return f"{one}/".startswith(f"{other}/") or other.startswith(f"{one}/")


class Team:
    """Uses a checkout, and remembers what it has left there."""

    def __init__(self, rng, host):
        self.rng, self.host, self.log = rng, host, []
        self.paths, self.texts, self.staged, self.commits, self.links = set(), {}, {}, [], {}

    def write(self):
        path = self.rng.choice((*PATHS, "data/games", "app/notes"))
        place, text = self.host.top / path, f"team {self.rng.random()}"
        if any(is_related(path, one) for one in self.paths) or place.is_symlink():
            return None
        try:
            write(self.host.top, {path: text})
        except OSError:
            # A folder or a file is in the way.
            return None
        self.paths.add(path)
        self.texts[path] = text
        return path

    def stage(self):
        path = self.write()
        with suppress(AssertionError):
            if path and run_git(self.host.top, "add", path) == "":
                self.staged[path] = self.texts[path]
                return path
        return None

    def commit(self):
        if self.stage():
            run_git(self.host.top, "commit", "-qm", "fix")
            self.commits.append(self.host.repository.head())
            self.staged.clear()
            if self.rng.random() < 0.5:
                run_git(self.host.top, "branch", f"p2p-saved-{len(self.commits)}")

    def link(self):
        name = self.rng.choice(FOLDERS)
        if name not in self.links:
            self.links[name] = self.host.link_to_volume(name)

    def use(self):
        for action in self.rng.choices(
            (self.write, self.stage, self.commit, self.link), (3, 2, 1, 3), k=2
        ):
            self.log.append((action.__name__, action()))
        self.host.give()
        folder = self.host.top / self.rng.choice(FOLDERS)
        if IS_ROOT and folder.is_dir() and self.rng.random() < 0.3:
            self.log.append(("root's", folder))
            os.chown(folder, 0, 0)

    def check(self, test):
        top = self.host.top
        for name, volume in self.links.items():
            test.assertEqual(self.host.at(name), f"->{volume}")
        for path, text in self.staged.items():
            test.assertEqual(run_git(top, "show", f":{path}"), text)
        for commit in self.commits:
            test.assertIn(commit, run_git(top, "rev-list", "HEAD", "--branches"))
        for path, text in self.texts.items():
            if self.host.at(path) != text:
                test.assertIn(text, run_git(top, "log", "-p", "--branches", "--", path))


def fail_at(count):
    """A git command fails, and so does every later one of its kind."""
    real, seen = git.Repository.run, []

    def run(repository, *words, **options):
        seen.append(words[0])
        is_broken = len(seen) > count and words[0] == seen[count] != "diff-tree"
        return (1, "fatal: planted") if is_broken else real(repository, *words, **options)

    return mock.patch.object(git.Repository, "run", run)


class Properties(unittest.TestCase):
    def test_one_whole_release_and_all_of_the_teams_work(self):
        for seed in range(SEED * 1000, SEED * 1000 + CASES):
            with self.subTest(seed=seed):
                try:
                    self.try_case(random.Random(seed))
                finally:
                    self.doCleanups()

    def try_case(self, rng):
        trees = [next_tree(rng, {})]
        for _ in range(3):
            trees.append(next_tree(rng, trees[-1]))
        host = Host(self, trees, rng.choice((ME, OTHER, OTHER)))
        team, tree_of = Team(rng, host), dict(zip(host.commits, trees))
        for commit in host.commits[1:]:
            team.use()
            previous = (state.load()["previous"] or {}).get("commit")
            action = "rollback" if previous and rng.random() < 0.3 else "up"
            expected = self.release(rng, host, previous if action == "rollback" else commit, action)
            self.assertEqual(host.repository.head(), expected, team.log)
            team.check(self)
            if expected in tree_of:
                self.assert_whole(host, tree_of[expected], team)

    def release(self, rng, host, commit, action):
        """Returns the commit that the host has to be at afterwards."""
        before = host.repository.head()
        try:
            if action == "up":
                host.prepare(commit)
            switch = host.plan(commit, action)
        except Held:
            return before
        ending = rng.choice(("healthy", "healthy", "unhealthy", "write fails"))
        if ending == "write fails":
            with fail_at(rng.randrange(3)), suppress(Failed):
                host.move(switch)
        else:
            # Nothing that the checks have let pass may fail.
            host.move(switch)
        if ending == "healthy":
            host.confirm(switch)
            return commit
        host.undo(switch)
        return switch["fallback"]["commit"]

    def assert_whole(self, host, tree, team):
        for path in PATHS:
            text = tree.get(path)
            if any(is_related(path, one) and host.at(one) == team.texts[one] for one in team.paths):
                continue
            self.assertEqual(host.at(path), None if (text or "@")[0] == "@" else text, team.log)
            if text in ("1", "#!"):
                self.assertEqual(bool((host.top / path).stat().st_mode & 0o100), text == "#!")
