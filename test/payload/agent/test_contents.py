"""A file that is only managed until somebody edits it: written when missing, and kept after an edit by hand."""
import base64
import json
import os
import unittest
import zlib

from private import ROOT
from agent import journal, state
from agent.system import contents, files

PATH = ROOT + "/ai-service/config/cluster.yaml"


def wish(text):
    """A file with staged content, and the content beside the agent."""
    digest = files.sha(text.encode())
    contents.keep(digest, base64.b64encode(zlib.compress(text.encode())))
    return {"path": PATH, "staged": True, "digest": digest, "mode": "0644", "owner": "root", "yields": True}


class ManagedUntilEdited(unittest.TestCase):
    def setUp(self):
        os.makedirs(os.path.dirname(PATH), exist_ok=True)
        self.addCleanup(lambda: os.path.exists(PATH) and os.unlink(PATH))
        self.addCleanup(state.update, placed={}, yields=[], originals={})

    def write(self, text):
        with open(PATH, "w") as stream:
            stream.write(text)

    def test_ours_is_written_updated_and_removed(self):
        self.assertEqual(contents.put(wish("one"))[0], "absent")
        self.assertIsNotNone(contents.put(wish("two")))
        self.assertEqual(files.text_of(PATH), "two")
        self.assertEqual(contents.put_back(PATH), ("present", "absent"))

    def test_a_foreign_file_stays(self):
        self.write("theirs")
        self.assertIsNone(contents.put(wish("one")))
        self.assertIsNone(contents.put_back(PATH))
        self.assertEqual(files.text_of(PATH), "theirs")

    def test_an_edited_file_stays_also_when_the_host_leaves(self):
        contents.put(wish("one"))
        self.write("one, and theirs")
        self.assertIsNone(contents.put(wish("two")))
        self.assertIsNone(contents.put_back(PATH))
        self.assertEqual(files.text_of(PATH), "one, and theirs")

    def test_the_right_content_with_another_mode_is_mended_without_being_sent(self):
        self.write("the same")
        os.chmod(PATH, 0o664)
        spec = wish("the same")
        os.unlink(contents.place(spec["digest"]))
        self.assertIsNotNone(contents.put(spec))
        self.assertEqual((files.text_of(PATH), os.stat(PATH).st_mode & 0o777), ("the same", 0o644))
        self.assertIsNone(contents.put(spec))
        contents.put_back(PATH)
        self.assertEqual((files.text_of(PATH), os.stat(PATH).st_mode & 0o777), ("the same", 0o664))


class WholeSpecs(unittest.TestCase):
    def test_come_from_a_staged_content(self):
        whole = {"node": "h4", "tools": [{"name": "t", "version": "1", "sources": {}}]}
        spec = {"node": "h4", "tools": [{"name": "t", "version": "1"}], "details": wish(json.dumps(whole))["digest"]}
        self.assertEqual(contents.complete(dict(spec, key="k")), dict(whole, details=spec["details"], key="k"))
        contents.forget(spec)
        self.assertIsNone(files.read(contents.place(spec["details"])))

    def test_of_an_earlier_run_are_removed_but_not_what_files_were_made_from(self):
        self.addCleanup(state.update, placed={})
        new, old, made_from = (wish(text)["digest"] for text in ("new", "old", "made from"))
        state.update(placed={PATH: made_from})
        self.assertIsNotNone(contents.prune({new: ""}))
        self.assertEqual([files.read(contents.place(one)) for one in (new, old, made_from)], [b"new", None, b"made from"])
        self.assertIsNone(contents.prune({new: ""}))

    def test_that_were_not_staged_are_missed(self):
        with self.assertRaisesRegex(journal.Failed, "not staged"):
            contents.complete({"details": "0" * 64})


if __name__ == "__main__":
    unittest.main()
