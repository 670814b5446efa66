"""Sequence numbers and retransmission. Run by units.test.ts."""

import sys
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
ROOT = next(path for path in Path(__file__).resolve().parents if (path / "package.json").exists())
sys.path.insert(0, str(ROOT / "payload"))

from forwarder.relay.resumption import (
    ACK_EVERY,
    MAX_RETAINED,
    MIN_FRAME_COST,
    Inbox,
    Outbox,
    Position,
)


def resumable():
    outbox = Outbox()
    outbox.is_resumable = True
    return outbox


class Sender(unittest.TestCase):
    def test_resends_from_the_expected_frame(self):
        outbox = resumable()
        _, second, third = [outbox.add(frame) for frame in (b"1", b"2", b"3")]
        self.assertEqual(outbox.resend(second), [(second, b"2"), (third, b"3")])
        self.assertTrue(outbox.was_resent(third.number))
        self.assertFalse(outbox.was_resent(outbox.add(b"4").number))

    def test_cannot_resend_acknowledged_unsent_or_foreign_frames(self):
        outbox = resumable()
        first, second = outbox.add(b"1"), outbox.add(b"2")
        outbox.acknowledge(second)
        for position in (first, Position(outbox.session, 3), Position(Outbox().session, 1)):
            self.assertIsNone(outbox.resend(position))

    def test_ignores_the_acknowledgement_of_another_session(self):
        outbox = resumable()
        first = outbox.add(b"1")
        outbox.acknowledge(Position(Outbox().session, 1))
        self.assertEqual(outbox.resend(first), [(first, b"1")])

    def test_holds_nothing_for_an_older_forwarder(self):
        outbox = Outbox()
        self.assertIsNone(outbox.resend(outbox.add(b"1")))

    def test_drops_the_oldest_frames_at_the_limit(self):
        outbox, frame = resumable(), bytes(MAX_RETAINED // 2)
        first, second, _ = [outbox.add(frame) for _ in range(3)]
        self.assertIsNone(outbox.resend(first))
        self.assertEqual(len(outbox.resend(second)), 2)


class Receiver(unittest.TestCase):
    def test_accepts_each_frame_once_and_in_order(self):
        inbox = Inbox(Position(b"a", 0))
        numbers = [0, 0, 2, 1, 2, 1]
        self.assertEqual([n for n in numbers if inbox.accept(Position(b"a", n), 1)], [0, 1, 2])

    def test_follows_a_new_session(self):
        inbox = Inbox(Position(b"a", 7))
        self.assertTrue(inbox.accept(Position(b"b", 0), 1))
        self.assertEqual(inbox.expected, Position(b"b", 1))

    def test_acknowledges_small_frames_too(self):
        inbox, step = Inbox(Position(b"a", 0)), ACK_EVERY // MIN_FRAME_COST
        due = [
            n for n in range(2 * step) if inbox.accept(Position(b"a", n), 1) and inbox.take_ack()
        ]
        self.assertEqual(due, [step - 1, 2 * step - 1])
