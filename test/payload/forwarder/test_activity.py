"""After an empty answer, the daemon also asks other coordinators. Run by units.test.ts."""

import sys
import unittest
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "payload"))

from forwarder.jobs import activity as counts
from forwarder.jobs.activity import Activity
from forwarder.jobs.pending_switch import PendingSwitch


def fate_after(status, body=b"", is_over=True):
    activity, request = Activity(), SimpleNamespace(target=b"/work/claim?node_id=a")
    for is_to_leader, answer in ((True, (200, b'"no_work_available"')), (False, (status, body))):
        claim = SimpleNamespace(request=request, client=SimpleNamespace(lost=is_over))
        activity.sending(claim, (), is_to_leader)
        claim.status, claim.answer_start = answer
    return activity.report()["lastClaim"]


class JobClaims(unittest.TestCase):
    def test_are_those_whose_answer_had_a_job(self):
        activity, request = Activity(), SimpleNamespace(target=b"/work/claim?node_id=a")
        for now, body in ((10, b'"no_work"'), (20, b'"work"'), (900, b'"no_work"')):
            with mock.patch.object(counts, "time", SimpleNamespace(monotonic=lambda at=now: at)):
                claim = SimpleNamespace(request=request)
                activity.sending(claim, (), True)
                claim.status, claim.answer_start = 200, body
                report = activity.report()
        self.assertEqual((report["claimsSent"], report["jobClaims"]), ([890, 880, 0], [880]))


class SecondClaim(unittest.TestCase):
    def test_does_not_hide_that_the_leader_served(self):
        self.assertEqual([fate_after(403), fate_after(None)], ["no-job", "no-job"])

    def test_explains_a_silence_while_it_waits_or_has_a_job(self):
        self.assertEqual(fate_after(None, is_over=False), "unanswered")
        self.assertEqual(fate_after(200, b'{"source": "autonomous_queue", "work": {}}'), "job")


class LeaderInDoubt(unittest.TestCase):
    def is_in_doubt(self, *answers):
        activity, request = Activity(), SimpleNamespace(target=b"/work/claim")
        for peer, status in answers:
            claim = SimpleNamespace(request=request, status=status, answer_start=b"")
            activity.answered(claim, peer)
        settings = SimpleNamespace(node="a", leader=SimpleNamespace(node="a"), release_file="/no")
        fleet = SimpleNamespace(settings=settings, activity=activity)
        return PendingSwitch(fleet, "/no/paths").for_ping()["release"]["isInDoubt"]

    def test_is_not_caused_by_a_host_that_it_has_never_served(self):
        self.assertFalse(self.is_in_doubt(("old", 200), *[("new", 403)] * 9, ("old", 403)))

    def test_lasts_from_the_third_refusal_of_served_hosts_until_it_serves_one(self):
        refusals = [("old", 200), *[("old", 403)] * 3]
        self.assertTrue(self.is_in_doubt(*refusals))
        self.assertFalse(self.is_in_doubt(*refusals, ("new", 200)))


class LeaderAnswers(unittest.TestCase):
    def test_count_neither_other_nodes_nor_claims_without_an_answer(self):
        activity, request = Activity(), SimpleNamespace(target=b"/work/claim?node_id=a")
        for status in (200, 403, None, 403, None):
            for is_to_leader in (True, False):
                claim = SimpleNamespace(request=request, client=SimpleNamespace(lost=True))
                activity.sending(claim, (), is_to_leader)
                claim.status = status if is_to_leader else 200
        answers = activity.report()["leaderAnswers"]
        self.assertEqual((answers["served"], answers["failedInARow"]), (1, 2))
