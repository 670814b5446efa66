"""What a canary records of a failed trial, and what it demands of rejected code."""

import unittest
from unittest import mock

import private  # noqa: F401

# isort: split
from agent import state
from agent.canary import trial
from agent.canary.comparison import Sample
from agent.journal import Run
from agent.release import verdicts

TRIAL = {"commit": "c", "runtimes": ["r"], "serial": 2, "checks": []}


class FailedTrial(unittest.TestCase):
    def recorded(self, step, earlier=(), was_running=True, outcome="rolled-back"):
        state.update(verdicts=[])
        run = Run("activate", "w1")
        run.steps, run.outcome = [{"name": step, "status": "failed"}], outcome
        verdicts.reject(run, dict(TRIAL, checks=earlier), was_running)
        return [one["checks"] for one in state.load()["verdicts"]]

    def test_names_the_check_beside_those_that_failed_before(self):
        self.assertEqual(self.recorded("service loop"), [["services"]])
        self.assertEqual(self.recorded("canary command"), [["command"]])
        self.assertEqual(self.recorded("soak", ["claims"]), [["claims", "health"]])

    def test_is_no_verdict_if_the_new_code_has_not_run(self):
        for step in ("checkout", "service stop", "service loop files"):
            self.assertEqual(self.recorded(step), [])

    def test_is_no_verdict_if_the_daemon_was_down_and_stays_so(self):
        self.assertEqual(self.recorded("service health", was_running=False, outcome="failed"), [])
        self.assertEqual(self.recorded("service health", outcome="failed"), [["health"]])


class SecondTrial(unittest.TestCase):
    def soak(self, earlier, claims=(), was_down=False, **seen):
        """Soaks for 100 s on a host whose old daemon is down, and so gives no baseline."""
        samples = [
            Sample(now, now, tuple(at for at in claims if at <= now), last_claim="no-job", **seen)
            for now in range(100)
        ]
        spec = {"node": "w1", "soakSeconds": 100, "checks": {"extraSeconds": 0}}
        spec.update(health={"address": "", "port": 0}, trial={"checks": earlier})
        spec["mustShowWork"] = was_down
        self.run_of_soak = run = Run("activate", "w1")

        def watch(_service, _spec, _seconds, sample):
            for _ in samples:
                sample()

        with mock.patch.multiple(
            trial,
            Observer=lambda *_: mock.Mock(sample=iter(samples).__next__),
            soak=mock.Mock(watch=watch),
            time=mock.Mock(monotonic=lambda: 0),
            forwarder_status=mock.Mock(),
        ):
            trial.Trial({}, {}, spec, mock.Mock(last_fact=None, fact=dict)).passes(run)
        return run.error, run.more.get("failedChecks")

    def test_missing_evidence_passes_only_untried_code(self):
        self.assertEqual(self.soak([], why_busy="it had a job"), (None, None))
        error, checks = self.soak(["claims"], why_busy="it had a job")
        self.assertRegex(error, "inconclusive: .* claims go on: it had a job")
        self.assertIsNone(checks)

    def test_needs_claims_that_go_on(self):
        self.assertEqual(self.soak(["claims"], range(30, 100, 10)), (None, None))
        self.assertEqual(self.soak(["claims"], [30])[1], ["claims"])

    def stays_untried(self, *claims, **seen):
        self.assertEqual(self.soak([], claims, was_down=True, **seen), (None, None))
        return self.run_of_soak.more.get("staysUntried", False)

    def test_a_host_that_was_down_proves_code_only_by_its_claims(self):
        self.assertFalse(self.stays_untried(*range(30, 100, 10)))
        self.assertTrue(self.stays_untried())
        self.assertTrue(self.stays_untried(30))
        self.assertTrue(self.stays_untried(why_busy="its GPU was busy"))

    def test_a_host_that_was_down_does_not_keep_rejected_code(self):
        self.assertEqual(self.soak(["claims"], was_down=True)[1], ["claims"])


class TrialAfterRollback(unittest.TestCase):
    def failed_checks(self, old):
        """Tries code that never learns of the leader. `old` is the sample before the switch."""
        lost = {"why_no_claims": "it knew no leader", "reachable": frozenset(["h1"])}
        samples = [Sample(now, now, (), tuple(range(1, now, 15)), **lost) for now in range(100)]
        observer, run = mock.Mock(sample=iter([old, *samples]).__next__), Run("activate", "w1")
        spec = {"node": "w1", "soakSeconds": 100, "health": {"address": "", "port": 0}}
        spec["checks"] = {"extraSeconds": 0, "leader": {"node": "h1"}}
        with mock.patch.multiple(
            trial,
            Observer=lambda *_: observer,
            ask_leader=lambda _: (600, True),
            other_changes=lambda *_: trial.Excuses(),
            soak=mock.Mock(watch=lambda *given: [given[-1]() for _ in samples] and None),
            time=mock.Mock(monotonic=lambda: 0, time=lambda: 0),
            forwarder_status=mock.Mock(),
            new_errors=mock.Mock(),
        ):
            trial.Trial(
                {}, {}, spec, mock.Mock(last_fact=None, fact=lambda: {"startedAt": 1})
            ).passes(run)
        return run.more.get("failedChecks")

    def test_a_fix_has_to_follow_the_leader_that_the_restarted_daemon_has_yet_to_find(self):
        self.addCleanup(state.update, baseline=None)
        settled = Sample(600, 600, (580, 590), leader="h1")
        self.assertEqual(self.failed_checks(settled), ["claims"])
        self.assertEqual(self.failed_checks(Sample(20, 20)), ["claims"])
        self.assertEqual(self.failed_checks(Sample(0, why_unobserved="too slow")), ["claims"])
        self.assertIsNone(self.failed_checks(settled._replace(leader=None)))
