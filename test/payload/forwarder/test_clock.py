"""The forwarder's own clock."""
import os, sys, unittest, unittest.mock

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.abspath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "payload")))

from forwarder.clock import steady_clock


class Clocks(unittest.TestCase):
    """The machine's clock shows `machine` seconds; `steady` seconds have passed since it started."""

    def setUp(self):
        self.machine, self.steady = 1_700_000_000.0, 5.0
        for name, look in (("time", lambda: self.machine), ("monotonic", lambda: self.steady), ("clock_gettime", lambda _: self.steady)):
            patch = unittest.mock.patch("time." + name, look)
            patch.start()
            self.addCleanup(patch.stop)

    def test_run_evenly_when_the_machines_clock_jumps(self):
        clock, began = steady_clock(), 1_700_000_000
        self.assertEqual(clock(), began)
        for jump in (7200, -7200, -90_000_000, 200_000_000):
            self.machine += jump
            self.steady += 1.5
            began += 1.5
            self.assertEqual(clock(), began)


if __name__ == "__main__":
    unittest.main()
