"""Which connection is closed when there are too many, and which after a timeout."""
import os, sys, unittest
from unittest import mock

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), *[os.pardir] * 3, "payload"))
from forwarder.http import connection_limit
from forwarder.http.connection_limit import LATE, ConnectionLimit


class Wire:
    def __init__(self, known=False, deadline=None, patience=None, used=0.0, caller=None, is_unlisted=False):
        self.caller, self.is_unlisted = caller, is_unlisted
        self.known, self.deadline, self.patience, self.used = known, deadline, patience, used
        self.why = None

    def abort(self, why):
        self.why = why


class TooManyConnections(unittest.TestCase):
    def gone(self, *wires):
        rooms = ConnectionLimit(len(wires))
        for wire in wires:
            rooms.enter(wire)
        newcomer = Wire()
        return rooms.enter(newcomer), [wire.why is not None for wire in wires], (rooms.evicted, rooms.refused), newcomer in rooms.accepted

    def test_closes_the_stranger_that_has_waited_longest(self):
        self.assertEqual(self.gone(Wire(), Wire(), Wire()), (True, [True, False, False], (1, 0), True))

    def test_closes_a_known_one_only_when_there_is_no_stranger(self):
        self.assertEqual(self.gone(Wire(known=True), Wire(), Wire()), (True, [False, True, False], (1, 0), True))
        self.assertEqual(self.gone(Wire(known=True), Wire(known=True)), (True, [True, False], (1, 0), True))

    def test_closes_one_of_the_busiest_caller_and_an_unlisted_one_first(self):
        self.assertEqual(self.gone(Wire(caller="a"), Wire(caller="b"), Wire(caller="b"))[1], [False, True, False])
        self.assertEqual(self.gone(Wire(), Wire(), Wire(caller="b", is_unlisted=True))[1], [False, False, True])

    def test_never_closes_one_that_is_being_served(self):
        rooms, served = ConnectionLimit(1), Wire()
        rooms.enter(served)
        rooms.busy(served, True)
        self.assertFalse(rooms.enter(Wire()))
        self.assertEqual((served.why, rooms.evicted, rooms.refused), (None, 0, 1))


class Timeouts(unittest.TestCase):
    def setUp(self):
        self.now = 1000.0
        clock = mock.patch.object(connection_limit.time, "monotonic", lambda: self.now)
        clock.start()
        self.addCleanup(clock.stop)
        self.rooms = ConnectionLimit(8)

    def after(self, seconds, *wires):
        for wire in wires:
            self.rooms.enter(wire)
        self.now += seconds
        self.rooms.sweep()
        return [wire.why for wire in wires]

    def test_close_what_is_overdue(self):
        wires = Wire(deadline=1000.5), Wire(patience=5, used=990.0), Wire(deadline=1001.5, patience=5, used=999.0)
        self.assertEqual(self.after(1, *wires), ["out of time", "nothing moved for 5 s", None])

    def test_that_are_checked_late_leave_time_to_read_what_has_arrived(self):
        read, silent = Wire(patience=5, used=999.0), Wire(patience=5, used=999.0)
        self.assertEqual(self.after(60, read, silent), [None, None])
        read.used = self.now
        self.now += LATE + 1
        self.rooms.sweep()
        self.assertEqual((read.why, silent.why), (None, "nothing moved for 5 s"))


if __name__ == "__main__":
    unittest.main()
