"""A store that an earlier version has written is upgraded when it is opened."""

import json
import pathlib

from test_manifest import SAMPLES, WithLeader
from test_standby import ELO


class Upgrade(WithLeader):
    def rewrite(self, name, without, **fields):
        file = pathlib.Path(self.store.folder, name)
        stored = json.loads(file.read_text())
        del stored[without]
        file.write_text(json.dumps({**stored, **fields}))

    def test_the_rows_that_0_4_0_has_counted_become_ratings(self):
        self.confirm()
        stamp = self.store.databases()[ELO].stamp
        self.rewrite("copy.json", "counted", databases={ELO: [1, 900, stamp]})
        with self.store.locked():
            self.assertEqual(self.store.databases()[ELO].rows, 5)

    def test_a_restore_names_the_files_that_0_6_0_has_listed_as_missing(self):
        self.confirm()
        self.rewrite("manifest.json", "parts", older={SAMPLES: "no room"})
        self.assertIn(f"or missing: {SAMPLES}", self.restore())
