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
