"""Releases on checkouts that a team has worked in: what holds a host, and what must not."""

import os
import unittest
from unittest import mock

from used_checkout import IS_ROOT, OTHER, Host, run_git, write

# isort: split
from agent.git import git
from agent.journal import Failed, Held

ONE = {"main.py": "1", "other.py": "o", "data/state": "1", "data/deep/x": "1", "notes/a": "1"}
TWO = {**ONE, "main.py": "2"}
THREE = {**TWO, "data/state": "3", "data/deep/x": "3", "data/new/y": "3", "notes/a": "3"}
FOUR = {**THREE, "main.py": "4"}
TREES = [ONE, TWO, THREE, FOUR]


class Case(unittest.TestCase):
    def start(self, trees=TREES, **options):
        self.host = Host(self, trees, **options)
        return self.host, self.host.commits

    def assert_has(self, tree):
        self.assertEqual({path: self.host.at(path) for path in tree}, tree)

    def assert_held(self, commit, text):
        with self.assertRaisesRegex(Held, text):
            self.host.prepare(commit)
        self.assertRegex(self.host.preview(commit), text)


class Edits(Case):
    def test_only_those_that_the_release_touches_hold_the_host(self):
        host, commits = self.start()
        write(host.top, {"notes/a": "staged"})
        host.git("add", "notes/a")
        write(host.top, {"notes/a": "1", "other.py": "mine"})
        host.ship(commits[1])
        self.assert_has({**TWO, "other.py": "mine"})
        self.assert_held(commits[2], "staged changes .* notes/a;")

    def test_data_on_a_volume_is_no_change_and_gets_the_release(self):
        host, commits = self.start()
        volume = host.link_to_volume("data")
        host.link_to_volume("data/deep")
        write(volume, {"games.db": "games"})
        self.assertFalse(host.is_dirty())
        host.ship(commits[1])
        host.prepare(commits[2])
        switch = host.plan(commits[2])
        host.move(switch)
        self.assert_has({**THREE, "data": f"->{volume}", "data/games.db": "games"})
        host.undo(switch)
        self.assert_has({**TWO, "data/new/y": None, "data/games.db": "games"})
        self.assertTrue((volume / "deep").is_symlink())
        write(volume, {"state": "the daemon's"})
        self.assert_held(commits[2], "would replace: data/state;")

    def test_a_commit_that_replaces_data_is_the_mistake(self):
        host, commits = self.start([ONE, {**TWO, "data/elo.db": "empty", "models": "->/mnt/m"}])
        write(host.top, {"data/elo.db": "ratings", "models/a.pth": "weights", "main.py": "mine"})
        self.assert_held(
            commits[1], "replace: data/elo.db, models; that looks like data, so deploy"
        )
        self.assert_held(commits[1], "replace: main.py; move them away first")

    def test_pointers_of_lfs_are_named_until_the_host_has_its_filter(self):
        pointer = f"version https://git-lfs.github.com/spec/v1\noid sha256:{'a' * 64}\nsize "
        tree = {**TWO, "nets/.gitattributes": "*.bin filter=lfs"}
        host, commits = self.start([ONE, *({**tree, "nets/a.bin": pointer + n} for n in "123")])
        for commit in commits[1:3]:
            host.ship(commit)
            self.assertIn("only pointers: nets/a.bin; install it", host.notes.pop())
        host.git("config", "filter.lfs.smudge", "cat")
        host.ship(commits[3])
        self.assertEqual(host.notes, [])

    def test_submodules_are_named_and_block_nothing(self):
        a, b = "@" + "a" * 40, "@" + "b" * 40
        trees = [{**ONE, "rules": a}, {**TWO, "rules": b, "x/more": a}, {**TWO, "rules": "file"}]
        host, commits = self.start(trees)
        self.assertEqual(host.git("status", "-s"), "")
        (host.top / "rules").rmdir()
        self.assertFalse(host.is_dirty())
        host.ship(commits[1])
        self.assertEqual(host.notes[-1], "submodules are left out of the release: rules, x/more")
        write(host.top, {"x/more/board.py": "checked out by hand"})
        host.ship(commits[2])
        self.assert_has({**trees[2], "x/more/board.py": "checked out by hand"})
        host.ship(commits[0])
        self.assertFalse(host.is_dirty())


class Commits(Case):
    def hot_fix(self):
        write(self.host.top, {"other.py": "urgent"})
        self.host.git("commit", "-qam", "urgent")
        return self.host.repository.head()

    def test_a_hot_fix_holds_the_host_until_it_is_pushed(self):
        for is_clone in (False, True):
            host, commits = self.start(is_clone=is_clone)
            fix = self.hot_fix()
            for commit in commits[:2]:
                self.assert_held(commit, f"local commit {fix[:12]},")
            host.git("push", "-q", host.url, "HEAD:refs/heads/fix")
            host.ship(commits[1])
            self.assert_has(TWO)
            self.doCleanups()

    def test_a_hot_fix_holds_a_rollback_until_it_is_saved(self):
        host, commits = self.start()
        host.ship(commits[1])
        fix = self.hot_fix()
        with self.assertRaisesRegex(Held, f"`git branch p2p-saved-{fix[:12]}`"):
            host.plan(commits[0], "rollback")
        host.git("branch", f"p2p-saved-{fix[:12]}")
        host.move(host.plan(commits[0], "rollback"))
        self.assert_has(ONE)

    def test_one_that_is_made_after_prepare_or_during_the_switch_is_kept(self):
        host, commits = self.start()
        host.prepare(commits[1])
        switch = host.plan(commits[1])
        host.move(switch)
        fix = self.hot_fix()
        host.undo(switch)
        self.assertIn("p2p-saved-", host.git("branch", "--contains", fix))
        host.prepare(commits[1])
        host.git("commit", "-qm", "again")
        with self.assertRaisesRegex(Held, "local commit"):
            host.plan(commits[1])

    def test_a_commit_that_was_fetched_by_hand_is_not_local(self):
        host, commits = self.start()
        host.git("fetch", "-q", host.url, commits[2])
        host.git("checkout", "-q", commits[2])
        self.assertEqual(host.preview(commits[1]), "")
        # Only the server can tell now.
        (host.top / ".git/FETCH_HEAD").unlink()
        host.ship(commits[3])
        self.assert_has(FOUR)

    def test_a_shipped_commit_that_the_repository_has_dropped_is_not_local(self):
        host, commits = self.start(is_clone=True)
        host.ship(commits[3])
        host.git("remote", "remove", "origin")
        run_git(host.origin, "update-ref", "refs/heads/main", commits[1])
        host.ship(commits[1])
        self.assert_has(TWO)


class BeforeTheStop(Case):
    @unittest.skipUnless(IS_ROOT, "needs root")
    def test_files_of_root_are_named_where_the_release_needs_them(self):
        host, commits = self.start(owner=OTHER)
        os.chown(host.top / "notes", 0, 0)
        self.assertRegex(host.preview(commits[1]), "^if .* may not write .*/notes, owned by root")
        self.assertFalse(host.obstacles(commits[1])[0]["isCertain"])
        host.ship(commits[1])
        self.assert_held(commits[2], f"`sudo chown -R {OTHER} {host.top}/notes`")
        host.give()
        (host.top / "notes").chmod(0o555)
        self.assert_held(commits[2], "`chmod u\\+rwX .*/notes`")
        (host.top / "notes").chmod(0o755)
        os.chown(host.top / ".git/logs/HEAD", 0, 0)
        self.assert_held(commits[2], "logs/HEAD, owned by root")

    @unittest.skipUnless(IS_ROOT, "needs root")
    def test_after_a_pull_by_root_the_way_back_is_checked_too(self):
        host, commits = self.start(owner=OTHER)
        host.git("fetch", "-q", host.url, commits[2])
        host.git("checkout", "-q", commits[2])
        os.chown(host.top / "notes", 0, 0)
        for commit in commits[2:]:
            self.assert_held(commit, "notes, owned by root")
        with self.assertRaisesRegex(Held, "notes, owned by root"):
            host.plan(commits[2])

    def test_a_full_disk_a_read_only_one_and_a_lock_are_named(self):
        host, commits = self.start()
        real = os.statvfs(host.top)
        with mock.patch("os.statvfs", lambda _: os.statvfs_result((*real[:4], 1, *real[5:]))):
            self.assert_held(commits[1], "has 0 MiB free, and the switch needs 17")
        # CephFS reports -1 free inodes.
        with mock.patch(
            "os.statvfs", lambda _: os.statvfs_result((*real[:5], 9, -1, -1, *real[8:]))
        ):
            host.prepare(commits[1])
        read_only = os.statvfs_result((*real[:8], os.ST_RDONLY, real[9]))
        refuses = mock.patch("agent.git.access.is_writable", lambda _: False)
        with refuses, mock.patch("os.statvfs", lambda _: read_only):
            self.assert_held(commits[1], "read-only file system")
        write(host.top, {".git/HEAD.lock": ""})
        self.assert_held(commits[1], "HEAD.lock belongs to another git")

    def test_the_way_back_needs_neither_the_filter_that_failed_nor_the_index(self):
        host, commits = self.start()
        host.prepare(commits[2])
        switch = host.plan(commits[2])
        write(host.top, {".git/info/attributes": "main.py filter=broken"})
        host.git("config", "filter.broken.smudge", "echo no quota left >&2; false")
        host.git("config", "filter.broken.required", "true")
        host.git("config", "filter.broken.clean", "cat")
        with self.assertRaisesRegex(Failed, "no quota left"):
            host.move(switch)
        write(host.top, {".git/index.lock": ""})
        host.undo(switch)
        self.assert_has({**ONE, "data/new/y": None})


class Git(Case):
    def test_a_release_takes_few_commands(self):
        host, commits = self.start()
        real = git.Repository.run
        with mock.patch.object(git.Repository, "run", autospec=True, side_effect=real) as run:
            host.ship(commits[1])
        self.assertLessEqual(len(run.call_args_list), 13, run.call_args_list)

    def test_a_summary_has_the_cause(self):
        advice = "fatal: Could not read from remote repository.\n\nPlease make sure you have it.\n"
        for before, cause, after in (
            ("Warning: Permanently added 'x'\n", "git@x: Permission denied (publickey)", advice),
            ("@@@\n" * 9, "Host key verification failed", advice),
            ("fatal: unable to connect to x:\n", "x[0: 192.0.2.1]: errno=Connection refused", ""),
            (f"fatal: unable to access '{'x' * 400}': ", "Could not resolve host", ""),
            ("", "remote: Repository not found", "fatal: repository 'x' not found"),
            ("", "error: insufficient permission", "fatal: cannot write\nfatal: unpack failed"),
        ):
            self.assertIn(cause, git.reason(f"{before}{cause}\n{after}"))
