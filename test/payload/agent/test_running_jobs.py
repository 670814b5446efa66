"""Finding jobs by process, and waiting for training."""

import unittest
from unittest import mock

import private  # noqa: F401

# isort: split
from agent import state
from agent.jobs import drain, running_jobs
from agent.journal import Run
from agent.machine import inspection

PYTHON = "/opt/ringrift-p2p/venv/bin/python"
DAEMON = (10, 1, [PYTHON, "scripts/p2p_orchestrator.py", "--node-id", "train_1"])
TRAINING = (20, 10, [PYTHON, "-m", "app.training.train", "--token", "planted.py/"])
SELFPLAY = (30, 10, ["python3", "/a/scripts/run_gpu_selfplay.py", "--out", "/a/train_data"])


class Host(unittest.TestCase):
    """A process table and a clock. `ends` has the second at which a process ends."""

    def setUp(self):
        self.table, self.ends, self.clock = [], {}, 0
        self.drained = []
        state.update(deferredAt=None)
        clock = mock.Mock(wraps=running_jobs.time)
        clock.monotonic = lambda: self.clock
        clock.time = lambda: 10_000 + self.clock
        clock.sleep = self.sleep
        for patch in (
            mock.patch.object(running_jobs, "time", clock),
            mock.patch.object(running_jobs, "is_in_container", lambda pid: False),
            mock.patch.object(running_jobs, "say"),
            mock.patch("agent.journal.say"),
            mock.patch("agent.network.forwarder_status.is_installed", lambda: True),
            mock.patch.object(inspection, "processes", self.processes),
            mock.patch.object(inspection, "stat_of", self.stat_of),
        ):
            patch.start()
            self.addCleanup(patch.stop)
        self.addCleanup(running_jobs.restarted)

    def sleep(self, seconds):
        self.clock += seconds
        self.drained.append(is_drained())

    def alive(self):
        return [row for row in self.table if self.clock < self.ends.get(row[0], 1e9)]

    def processes(self):
        return [(pid, argv) for pid, _, argv in self.alive()]

    def stat_of(self, pid):
        return next(((row[1], 9_000) for row in self.alive() if row[0] == pid), (None, None))

    def may_restart(self, **spec):
        self.run_ = Run("activate", "w1")
        return running_jobs.may_restart(self.run_, spec)


def is_drained():
    return running_jobs.DRAIN_OWNER in drain._locks


class Finding(Host):
    def test_lists_training_first_without_arguments_or_worker_processes(self):
        self.table = [DAEMON, SELFPLAY, TRAINING, (21, 20, TRAINING[2])]
        jobs = running_jobs.fact()
        self.assertEqual(
            [(job["pid"], job["kind"], job["program"], job["ageSeconds"]) for job in jobs],
            [
                (20, "training", "app.training.train", 1000),
                (30, "selfplay", "run_gpu_selfplay.py", 1000),
            ],
        )
        self.assertNotIn("planted", str(jobs))

    def test_a_training_has_all_its_descendants_as_workers_and_no_other_process(self):
        spawned = (22, 21, [PYTHON, "-c", "from multiprocessing.spawn import spawn_main"])
        self.table = [DAEMON, SELFPLAY, TRAINING, (21, 20, TRAINING[2]), spawned, (23, 10, ["aws"])]
        self.assertEqual(running_jobs.fact()[0]["workers"], [21, 22])

    def test_tells_orphans_and_manual_runs_from_the_daemons_jobs(self):
        train = ["python3", "scripts/train_nnue.py"]
        self.table = [DAEMON, TRAINING, (40, 1, train), (50, 1, ["tmux"]), (51, 50, train)]
        self.assertEqual(
            [(job["pid"], job["accounted"], job["endsWithDaemon"]) for job in running_jobs.fact()],
            [(20, True, True), (40, False, True), (51, False, False)],
        )

    def test_ignores_what_only_looks_like_a_job(self):
        self.table = [
            DAEMON,
            (40, 1, ["python3", "scripts/multi_config_training_loop.py"]),
            (41, 1, ["vim", "train.py"]),
            (42, 10, ["python3", "-c", "from app.training.generate_data import x"]),
        ]
        self.assertEqual(running_jobs.fact(), [])


class Waiting(Host):
    def test_selfplay_holds_nothing_up(self):
        self.table = [DAEMON, SELFPLAY]
        self.assertTrue(self.may_restart(drainSeconds=60))
        self.assertEqual(self.clock, 0)

    def test_every_restart_drains_the_node(self):
        for spec in ({}, {"endJobs": True}):
            self.assertTrue(self.may_restart(**spec))
            self.assertTrue(is_drained())
            running_jobs.restarted()
            self.assertFalse(is_drained())

    def test_a_drain_that_cannot_be_recorded_holds_no_restart(self):
        with mock.patch.object(drain.os, "open", side_effect=OSError(28, "No space left")):
            self.assertTrue(self.may_restart())

    def test_defers_after_the_wait_and_ends_its_drain(self):
        self.table = [DAEMON, TRAINING]
        self.assertFalse(self.may_restart(drainSeconds=30))
        self.assertEqual((self.run_.outcome, self.clock), ("deferred", 30))
        self.assertEqual((set(self.drained), is_drained()), ({True}, False))

    def test_waits_for_the_upload_and_the_report(self):
        self.table = [DAEMON, TRAINING, (60, 10, ["/usr/bin/python3", "/usr/bin/aws", "s3"])]
        self.ends = {20: 10, 60: 40}
        self.assertTrue(self.may_restart(drainSeconds=30))
        self.assertEqual(self.clock, 39 + running_jobs.REPORT_SECONDS)
        self.assertTrue(is_drained())
        running_jobs.restarted()
        self.assertFalse(is_drained())

    def test_waits_for_the_report_of_training_that_ended_between_two_commands(self):
        self.table = [DAEMON, TRAINING]
        self.assertFalse(self.may_restart())
        self.table = [DAEMON]
        self.assertTrue(self.may_restart())
        self.assertEqual(self.clock, running_jobs.REPORT_SECONDS)

    def test_a_count_without_a_process_defers_nothing(self):
        self.table = [DAEMON]
        with mock.patch("agent.daemon.health.get", return_value=(200, {"training_jobs": 1}, None)):
            self.assertTrue(self.may_restart(health={"address": "127.0.0.1", "port": 1}))
        self.assertEqual(self.clock, running_jobs.REPORT_SECONDS)

    def test_ends_training_only_on_request_and_says_so(self):
        self.table = [DAEMON, TRAINING]
        self.assertTrue(self.may_restart(endJobs=True))
        self.assertIn("ended training on request: app.training.train", self.run_.notes[0])
