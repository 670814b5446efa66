"""The data's identity, between a standby and a leader that answers with the forwarder's code."""

import json
import shutil

from test_manifest import Leader
from test_space import CHAMPION, GAMES
from test_standby import ELO
from test_trash import WithClock

from copies import copy_commands
from copies.copy_source import parse_listing
from forwarder.leader import leader_record, tenure
from forwarder.leader.leader_record import Assignment, Record
from forwarder.transfers import data_marks
from forwarder.transfers.copy_offer import Offer
from forwarder.transfers.rsync_command import Access
from forwarder.transfers.transfer_listing import Patterns

MARKER = data_marks.MARKERS[0]


class MarkingLeader(Leader):
    def install(self):
        self.state = self.folder / "state"
        shutil.rmtree(self.state, ignore_errors=True)
        self.state.mkdir(parents=True)
        (self.folder / "copies.json").write_text('{"standby": {"host": "s"}}')
        self.lead(self.name, self.term)

    def lead(self, name, term):
        self.name, self.term = name, term
        record = Record(Assignment(name, term), True, Assignment(name, term))
        (self.state / leader_record.RECORD_FILE).write_bytes(leader_record.encode(record))
        tenure.save_led(str(self.state), term)

    def marks(self):
        return data_marks.Marks(str(self.state), str(self.folder), self.name)

    def marker(self):
        return data_marks.read(str(self.folder / MARKER))

    def list_files(self, rule, report=None):
        body = json.dumps({"files": rule.files, "exclude": [], "standby": report}).encode()
        access = Access([str(self.folder / one) for one in ("models", "data")], str(self.folder))
        answer = Offer().answer(body, access, str(self.state), self.name, "s")
        listing = parse_listing(answer, Patterns(rule.files, []))
        return listing._replace(tenure=listing.tenure._replace(serves=True))


class Identity(WithClock):
    def setUp(self):
        super().setUp()
        self.leader = MarkingLeader(self.leader.folder)
        self.leader.install()
        self.leader.write(GAMES, 7)
        self.write(CHAMPION)
        self.start()
        self.copy()
        self.first_id = self.leader.marker()["id"]

    def rebuild(self):
        self.leader.folder.rename(self.root / "old disk")
        self.leader.install()
        self.leader.write(ELO, 4)

    def bring_back(self):
        shutil.copytree(self.root / "old disk", self.leader.folder, dirs_exist_ok=True)

    def test_a_rebuilt_leader_is_a_loss_also_in_a_new_term_and_the_copy_stays(self):
        self.rebuild()
        # The pass for the games may be the first to meet it.
        self.jobs.reverse()
        self.assertIn(self.first_id, self.copy()["loss"])
        self.leader.lead("l", 2)
        self.assertEqual(self.copy()["loss"], self.leader.marks().loss())
        self.restore(3)
        self.assertEqual([self.rows(self.service / path) for path in (ELO, GAMES)], [5, 7])
        self.assertEqual(self.host.marks().ids[0], self.first_id)
        # As a standby again, this host must not tell a later leader of that loss.
        self.assertIsNone(self.jobs[1].report()["loss"])

    def test_the_loss_ends_when_the_data_is_back(self):
        self.rebuild()
        self.assertIn("loss", self.copy())
        self.bring_back()
        self.assertEqual({"loss", "kept"} & set(self.copy()), set())

    def test_the_leader_hears_of_the_end_of_a_loss_in_the_same_pass(self):
        (self.leader.folder / "models").rename(self.root / "away")
        self.copy()
        (self.root / "away").rename(self.leader.folder / "models")
        self.copy()
        self.assertIsNone(self.leader.marks().loss())

    def test_an_accepted_loss_keeps_the_old_files_without_a_second_alarm(self):
        champion = (self.leader.folder / CHAMPION).read_bytes()
        self.rebuild()
        self.copy()
        copy_commands.accept(self.host)
        for _ in range(2):
            self.write(CHAMPION)
            self.assertEqual({"loss", "deletion"} & set(self.copy()), set())
        self.assertEqual(self.kept_file(CHAMPION).read_bytes(), champion)
        self.assertEqual([self.rows(self.kept_file(path)) for path in (ELO, GAMES)], [5, 7])
        # A former standby knows only the old ID.
        self.store.load()
        self.store.update({"ids": [self.first_id]})
        self.assertNotIn("loss", self.copy())
        self.bring_back()
        self.assertIn("loss", self.copy())

    def test_a_move_to_a_leader_with_other_data_is_no_loss_but_a_deletion(self):
        self.rebuild()
        self.leader.lead("n", 2)
        self.assertEqual({"loss", "deletion"} & set(self.copy()), {"deletion"})

    def test_a_second_restore_in_one_term_is_a_loss(self):
        self.leader.marks().mark_restored(1, [], [self.first_id])
        self.assertNotIn("loss", self.copy())
        self.rebuild()
        self.leader.marks().mark_restored(1, [], [self.first_id])
        self.assertIn("that of an earlier leader", self.copy()["loss"])

    def test_the_id_survives_a_term_a_reinstall_a_rename_and_an_earlier_version(self):
        for change in (
            lambda: self.leader.lead("l", 2),
            self.leader.install,
            lambda: self.leader.lead("renamed", 3),
            lambda: (self.leader.folder / MARKER).write_text('{"term": 3}'),
        ):
            change()
            self.assertIsNone(self.copy()["error"])
            found = [self.leader.marker()[key] for key in ("id", "node", "term")]
            self.assertEqual(found, [self.first_id, self.leader.name, self.leader.term])

    def test_a_former_leader_keeps_its_term_through_a_rename_and_a_reinstall(self):
        self.leader.name = "renamed"
        self.leader.marks().refresh(leads=False)
        shutil.rmtree(self.leader.state)
        self.assertEqual(self.leader.marks().term, 1)

    def test_a_copied_marker_or_disk_image_proves_no_term(self):
        shutil.copytree(self.leader.folder / "data", self.service / "data", dirs_exist_ok=True)
        shutil.copytree(self.leader.state, self.state, dirs_exist_ok=True)
        data_marks.disown(str(self.state), "s")
        self.host.marks().refresh(leads=False)
        self.leader.write(ELO, 500)
        self.copy()
        self.restore()
        self.assertEqual(self.rows(self.service / ELO), 500)

    def test_a_copied_marker_does_not_repeat_a_restore(self):
        self.restore()
        shutil.copy(self.leader.folder / MARKER, self.service / MARKER)
        shutil.rmtree(self.state)
        self.state.mkdir()
        self.assertIsNone(self.restore())

    def test_a_marker_without_an_id_still_proves_its_term(self):
        (self.service / MARKER).write_text('{"term": 4}')
        self.assertEqual((self.host.marks().term, self.host.marks().ids), (4, None))
