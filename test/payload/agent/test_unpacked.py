"""Debian packages that are unpacked beside the host's own, with a fake apt-get. Run by agentUnits.test.ts."""
import glob
import os
import subprocess
import unittest
from unittest import mock

from private import ROOT

from agent import journal, paths
from agent.system import files, packages, shell, tools

BIN, SEEN = ROOT + "/fake-apt", ROOT + "/fake-apt-seen"
# Copies the given package to the requested folder.
APT = r"""#!/bin/sh
echo "$*" >> %s
case "$*" in *" update"*) exit 0 ;; esac
for word; do case $word in Dir::Cache::archives=*) folder=${word#*=} ;; t=*) version=${word#*=} ;; esac; done
[ "$version" = 2:9 ] && { echo "E: Version '2:9' for 't' was not found"; exit 100; }
cp %s "$folder/t.deb"
"""


class Unpacked(unittest.TestCase):
    def setUp(self):
        for folder in (tools.TOOLS, tools.BIN, BIN, SEEN):
            files.remove_tree(folder)
        for folder in (BIN, paths.STATE):
            os.makedirs(folder, exist_ok=True)
        package = ROOT + "/t"
        for path, text in (("DEBIAN/control", "Package: t\nVersion: 2:1\nArchitecture: all\nMaintainer: t\nDescription: t\n"), ("usr/bin/t", "#!/bin/sh\necho 1\n")):
            os.makedirs(os.path.dirname("%s/%s" % (package, path)), exist_ok=True)
            with open("%s/%s" % (package, path), "w") as stream:
                stream.write(text)
        subprocess.run(["dpkg-deb", "--build", package, package + ".deb"], check=True, stdout=subprocess.DEVNULL)
        with open(BIN + "/apt-get", "w") as stream:
            stream.write(APT % (SEEN, package + ".deb"))
        os.chmod(BIN + "/apt-get", 0o755)
        search = BIN + ":" + shell.PATH
        for patch in (mock.patch.object(packages, "PATH", search), mock.patch.object(shell, "PATH", search), mock.patch.dict(os.environ, PATH=search)):
            patch.start()
            self.addCleanup(patch.stop)

    def tool(self, version="2:1", member="usr/bin/t"):
        source = {"packages": ["t=" + version], "mirror": None, "url": "apt:t", "sha256": "a" * 64, "member": member}
        return {"name": "t", "version": version[2:], "sources": {"x86_64": source, "aarch64": source}}

    def test_is_a_tool_like_others_and_installs_nothing(self):
        self.assertEqual(tools.install(self.tool()), ("absent", "1"))
        self.assertEqual(subprocess.check_output([tools.BIN + "/t"]), b"1\n")
        self.assertEqual(tools.facts()["t"], {"version": "1", "digest": "a" * 64, "intact": True})
        self.assertIsNone(tools.install(self.tool()))
        self.assertEqual(glob.glob(tools.folder_of("t", "1") + "/archives"), [])
        with open(SEEN) as stream:
            calls = stream.read().splitlines()
        self.assertEqual([" --download-only " in call for call in calls], [False, True])

    def test_is_unpacked_again_after_a_change(self):
        tools.install(self.tool())
        with open(tools.folder_of("t", "1") + "/root/usr/bin/t", "a") as stream:
            stream.write("echo 2\n")
        self.assertFalse(tools.facts()["t"]["intact"])
        tools.install(self.tool())
        self.assertEqual(subprocess.check_output([tools.BIN + "/t"]), b"1\n")

    def test_names_what_is_missing(self):
        for tool, words in ((self.tool("2:9"), "Version '2:9' for 't' was not found.* p2p:relay.KIND.hosts"), (self.tool(member="usr/bin/u"), "usr/bin/u is not in t=2:1")):
            with self.assertRaisesRegex(journal.Failed, words):
                tools.install(tool)
        with mock.patch.object(packages, "PATH", "/nonexistent"), self.assertRaisesRegex(journal.Failed, "no apt-get"):
            tools.install(self.tool())


if __name__ == "__main__":
    unittest.main()
