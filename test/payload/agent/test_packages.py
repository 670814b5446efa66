"""Which Debian packages the agent installed, and that hooks restart none of its services. Fake apt and dpkg keep their packages in a file."""
import gzip
import os
import unittest
from unittest import mock

from private import ROOT
from agent import paths, state
from agent.system import apt_history, files, needrestart, packages, shell

BIN, KNOWN, SEEN = ROOT + "/fake-bin", ROOT + "/fake-packages", ROOT + "/fake-seen"

# Like apt-get: while it waits for the lock, another process installs a package; with the lock, it reports its plan to the
# hooks, and at the end needrestart restarts the permitted services.
APT = r"""#!/bin/sh
case "$*" in *" update"*) exit 0 ;; esac
echo "theirs installed" >> %(known)s
for word; do case $word in DPkg::Pre-Install-Pkgs::=*) hook=${word#*=} ;; esac; done
printf 'VERSION 2\nAPT::Architecture=amd64\n\nours - < 1.0 /cache/ours.deb\nneeded - < 2:1 /cache/needed.deb\nolder 1.0 < 1.1 /cache/older.deb\nours - < 1.0 **CONFIGURE**\n' | sh -c "$hook"
printf 'ours installed\nneeded %(needed)s\n' >> %(known)s
%(policy)s ringrift-p2p-node.service restart || echo "policy $?" >> %(seen)s
%(policy)s ssh restart && echo "ssh may" >> %(seen)s
[ -n "$NEEDRESTART_SUSPEND" ] || [ "$NEEDRESTART_MODE" = l ] || echo "restarted everything" >> %(seen)s
exit %(code)d
"""
DPKG = r"""#!/bin/sh
shift
for name; do
  if [ "$name" = needed ]; then echo "dpkg: dependency problems prevent removal of needed:"; code=1; continue; fi
  sed -i "/^$name /d" %s
done
exit ${code:-0}
""" % KNOWN

# The format of apt's log, and the apt-get command of the agent's released version.
HISTORY = "\nStart-Date: 2026-11-02  10:00:00\nCommandline: %s\nInstall: %s\nEnd-Date: 2026-11-02  10:00:09\n"
COMMAND = "apt-get -q -o Acquire::Retries=1 -o Acquire::http::Timeout=15 -o DPkg::Lock::Timeout=60 install -y --no-install-recommends ours"


class Transactions(unittest.TestCase):
    def setUp(self):
        self.policy = ROOT + "/policy-rc.d"
        os.makedirs(BIN, exist_ok=True)
        os.makedirs(paths.STATE, exist_ok=True)
        self.program("dpkg-query", "#!/bin/sh\ncat %s\n" % KNOWN)
        self.program("dpkg", DPKG)
        self.write(KNOWN, "older installed\n")
        self.write(SEEN, "")
        search = BIN + ":" + shell.PATH
        for module in (packages, shell):
            patch = mock.patch.object(module, "PATH", search)
            patch.start()
            self.addCleanup(patch.stop)
        # subprocess searches the PATH of the calling process.
        for patch in (mock.patch.dict(os.environ, PATH=search), mock.patch.object(packages, "POLICY", self.policy)):
            patch.start()
            self.addCleanup(patch.stop)
        self.addCleanup(state.update, packages=[], doubtful=None)

    def write(self, path, text):
        with open(path, "w") as stream:
            stream.write(text)

    def program(self, name, text):
        self.write("%s/%s" % (BIN, name), text)
        os.chmod("%s/%s" % (BIN, name), 0o755)

    def install(self, code=0, needed="installed"):
        self.program("apt-get", APT % {"known": KNOWN, "seen": SEEN, "policy": self.policy, "code": code, "needed": needed})
        packages.install(["ours"])

    def test_record_only_packages_of_our_own(self):
        self.install()
        self.assertEqual(state.load()["packages"], ["needed", "ours"])

    def test_record_packages_that_a_failed_one_left_unconfigured(self):
        with self.assertRaises(packages.Failed):
            self.install(code=100, needed="not-installed")
        self.assertEqual(state.load()["packages"], ["ours"])

    def test_that_were_killed_are_read_from_their_report(self):
        self.write(packages.REPORT, "VERSION 2\n\nolder - < 1.0 /cache/older.deb\n")
        self.install()
        self.assertEqual(state.load()["packages"], ["needed", "older", "ours"])
        self.assertFalse(os.path.exists(packages.REPORT))

    def test_restart_none_of_our_services_by_hooks_or_package_scripts(self):
        self.install()
        self.assertEqual(files.text_of(SEEN), "policy 101\nssh may\n")
        self.assertFalse(os.path.exists(self.policy))

    def test_keep_a_foreign_policy(self):
        theirs = "#!/bin/sh\nexit 101\n"
        self.write(self.policy, theirs)
        self.addCleanup(os.unlink, self.policy)
        os.chmod(self.policy, 0o755)
        self.install()
        self.assertEqual(files.text_of(self.policy), theirs)

    def test_of_leaving_remove_our_packages_unless_others_need_them(self):
        self.install()
        self.assertEqual(packages.remove_ours(), ("ours", "removed; other packages need needed"))
        self.assertEqual(files.text_of(KNOWN), "older installed\ntheirs installed\nneeded installed\n")

    def test_of_an_old_record_count_only_if_apt_confirms_them(self):
        # Record of the released version, after another process had installed "theirs" while apt-get waited for the lock.
        state.update(packages=["needed", "older", "ours", "theirs"], doubtful=None)
        self.write(KNOWN, "older installed\ntheirs installed\nours installed\nneeded installed\n")
        logs = ROOT + "/history.log"
        self.write(logs, HISTORY % ("apt-get install theirs", "theirs:all (1)"))
        with gzip.open(logs + ".1.gz", "wt") as stream:
            stream.write(HISTORY % (COMMAND, "ours:amd64 (1.0-1), needed:amd64 (2:1, automatic)"))
        with mock.patch.object(apt_history, "LOGS", logs + "*"):
            gone, after = packages.remove_ours()
        self.assertEqual((gone, after.split("; ")[1:]), ("ours", ["other packages need needed", "kept, because they may be somebody else's: older theirs"]))
        self.assertEqual(files.text_of(KNOWN), "older installed\ntheirs installed\nneeded installed\n")

    def test_of_an_old_record_remove_nothing_without_apts_history(self):
        state.update(packages=["ours"], doubtful=None)
        self.write(KNOWN, "ours installed\n")
        with mock.patch.object(apt_history, "LOGS", ROOT + "/no-such-log*"):
            self.assertEqual(packages.remove_ours()[0], "none")
        self.assertEqual(files.text_of(KNOWN), "ours installed\n")


class Needrestart(unittest.TestCase):
    def test_does_not_restart_our_services_where_it_is_installed(self):
        folder = ROOT + "/etc/needrestart/conf.d"
        with mock.patch.object(needrestart, "FOLDER", folder):
            self.assertEqual((needrestart.fact(), needrestart.converge()), (None, None))
            os.makedirs(folder)
            self.assertEqual(needrestart.fact()["is"], "absent")
            self.assertEqual(needrestart.converge()[0], "absent")
            self.assertEqual((needrestart.fact(), needrestart.converge()), (None, None))


if __name__ == "__main__":
    unittest.main()
