"""The canary's comparison, on timelines like those of the real daemon."""

import unittest

import private  # noqa: F401

# isort: split
from agent.canary.comparison import Baseline, Comparison, baseline_of
from agent.canary.excuses import EXCUSES, Excuses, Sample
from agent.canary.following import Following

USUAL = Baseline(10, 15)
CLAIMS = tuple(range(34, 700, 10))
HEARTBEATS = (1, *range(4, 700, 15))


def soak(claims=CLAIMS, heartbeats=HEARTBEATS, seconds=60, extra=45, **given):
    """Samples every second. A value of a sample may be a function of the time."""
    comparison = Comparison(given.pop("baseline", USUAL), 0, Excuses(given.pop("excuse", None)))
    for now in range(seconds + extra + 1):
        values = {key: one(now) if callable(one) else one for key, one in given.items()}
        sent = [tuple(at for at in times if at <= now)[-16:] for times in (claims, heartbeats)]
        comparison.add(Sample(now, now, *sent, **{"last_claim": "no-job", **values}))
        if now >= seconds and not comparison.is_undecided():
            break
    return comparison.failure() or comparison.not_shown(), now


class GoodRelease(unittest.TestCase):
    def test_passes_without_a_longer_soak(self):
        self.assertEqual(soak(), ({}, 60))
        self.assertEqual(soak(seconds=600, extra=0), ({}, 600))

    def test_may_be_slow_on_a_loaded_machine(self):
        self.assertEqual(soak(range(68, 200, 14), range(25, 200, 19)), ({}, 68))

    def test_may_learn_of_the_leader_late(self):
        found = soak([64], why_no_claims=lambda now: "no leader" if now < 58 else None)
        self.assertEqual(found, ({}, 64))

    def test_is_silent_during_a_job_that_no_process_shows(self):
        self.assertEqual(soak([34], seconds=300, last_claim="job"), ({}, 300))

    def test_is_inconclusive_with_an_explanation(self):
        for key in ("why_busy", "why_no_claims", "why_unobserved", "excuse"):
            self.assertEqual(soak([], **{key: "a reason"}), ({"claims": "a reason"}, 60))

    def test_short_pauses_between_jobs_do_not_add_up(self):
        found, _ = soak([], seconds=300, why_busy=lambda now: None if now % 25 else "busy")
        self.assertEqual(found, {"claims": "busy"})

    def test_refused_claims_show_nothing(self):
        found, _ = soak([34], last_claim="refused")
        self.assertEqual(found, {"claims": "the leader did not serve them"})

    def test_a_dead_address_holds_up_heartbeats(self):
        found, seconds = soak(heartbeats=[1, 4], is_dialling=True)
        self.assertEqual((list(found), seconds), (["heartbeats"], 60))

    def test_backs_off_after_a_failed_path(self):
        found, _ = soak(heartbeats=[1], is_isolated=lambda now: now < 10)
        self.assertEqual(found, {"heartbeats": "no voter could be reached"})

    def test_is_held_to_its_own_intervals(self):
        found, seconds = soak([], [1], baseline=Baseline(100, 90))
        self.assertEqual((list(found), seconds), (["claims", "heartbeats"], 60))


class StalledRelease(unittest.TestCase):
    def test_fails_without_claims(self):
        self.assertRegex(soak([])[0], "^the daemon answers, but did not ask .* idle for 74 s")

    def test_fails_if_its_claims_end(self):
        self.assertIn("while it was idle for 71 s", soak([34])[0])

    def test_fails_without_heartbeats_although_it_knows_no_leader(self):
        found, _ = soak([], [], why_no_claims="no leader", is_dialling=True)
        self.assertRegex(found, r"but sent no heartbeat for 105 s \(before: every 15 s\)$")

    def test_is_not_saved_by_the_first_burst(self):
        self.assertIn("sent no heartbeat", soak(heartbeats=[1, 4, 9, 14])[0])

    def test_is_not_saved_by_a_slow_answer_at_the_end(self):
        found, _ = soak([], why_unobserved=lambda now: "slow" if now > 100 else None)
        self.assertIn("did not ask for work", found)
        found, _ = soak([], why_unobserved=lambda now: "slow" if now == 60 else None)
        self.assertIn("did not ask for work", found)

    def test_is_not_saved_by_a_slow_start(self):
        self.assertIn("did not ask for work", soak([], range(31, 200, 15))[0])

    def test_an_excuse_for_claims_is_none_for_heartbeats(self):
        self.assertIn("sent no heartbeat", soak([], [], excuse="an edit")[0])

    def test_passes_if_the_release_before_did_nothing_either(self):
        found, seconds = soak([], [], baseline=Baseline())
        self.assertEqual((found["claims"], seconds), ("none were counted before the switch", 60))

    def test_is_not_judged_by_less_than_three_intervals(self):
        self.assertEqual(soak([], seconds=55, extra=0)[0], {"claims": "the soak was too short"})


def follow(leader, before="h1", planned="h1", uptime=lambda now: 600 + now, **given):
    """Samples w1, whose queue is full. The planned leader takes its role 50 s after its start."""
    comparison, now = Comparison(USUAL, 0, Excuses()), 0
    following = Following("w1", planned, before, lambda: (uptime(now), (uptime(now) or 0) > 50))
    claims, heartbeats = given.pop("claims", ()), given.pop("heartbeats", HEARTBEATS)
    seconds = given.pop("seconds", 105)
    given = {"leader": leader, "reachable": frozenset(["h1"]), "last_claim": "job", **given}
    for now in range(seconds + 1):
        values = {key: one(now) if callable(one) else one for key, one in given.items()}
        sent = [tuple(at for at in times if at <= now) for times in (claims, heartbeats)]
        why = None if values["leader"] == "h1" else "its own word"
        following.add(Sample(now, now, *sent, why_no_claims=why, **values), comparison)
    return comparison.failure() and str(following.finding)


class OwnExcuses(unittest.TestCase):
    def test_leading_is_none_even_with_jobs_of_its_own(self):
        self.assertIn("took itself for the leader", follow("w1", why_busy="a job"))

    def test_leading_is_none_after_a_claim_that_got_a_job(self):
        found = follow(lambda now: "w1" if now > 31 else "h1", claims=[31], seconds=33)
        self.assertIn("took itself for the leader", found)

    def test_leading_at_once_is_none_although_the_leader_answers_late(self):
        self.assertIn("took itself for the leader", follow("w1", uptime=lambda now: None))

    def test_knowing_no_leader_like_the_old_daemon_is_inconclusive(self):
        comparison = Comparison(USUAL, 0, Excuses())
        following = Following("w1", "h1", None, lambda: (9000, True))
        following.add(Sample(50, 50, (), (), leader=None, reachable=frozenset(["h1"])), comparison)
        self.assertEqual(comparison.why_not_following, "the old daemon knew no leader either")

    def test_one_sample_in_which_it_leads_is_no_evidence(self):
        self.assertIsNone(follow(lambda now: "w1" if now == 3 else "h1", claims=[31]))

    def test_leading_for_seconds_at_a_time_is_none(self):
        # The real daemon gives such a role up, knows no leader, follows, and takes it again.
        names = ["w1"] * 5 + [None] * 5 + ["h1"] * 20
        self.assertIn("took itself", follow(lambda now: names[now % 30]))
        self.assertIn("took itself", follow(lambda now: names[now % 30], why_busy="training"))

    def test_leading_counts_if_it_is_planned_or_was_so_before(self):
        self.assertIsNone(follow("w1", planned="w1"))
        self.assertIsNone(follow("w1", before="w1"))

    def test_leading_counts_after_a_minute_without_the_planned_leader(self):
        # A good daemon may then take the role, and keep it or its jobs after the leader's return.
        def elected(now):
            return "w1" if now >= 62 else None

        for back in (58, 66):
            reachable = [frozenset(["h1"] * (now >= back)) for now in range(106)].__getitem__
            self.assertIsNone(follow(elected, reachable=reachable, why_busy="a job"))
        for before in ("h1", None):
            self.assertIsNone(follow(elected, before, uptime=lambda now: now))

    def test_leading_sooner_or_beside_a_steady_leader_is_none(self):
        def back_at_66(now):
            return frozenset(["h1"] * (now >= 66))

        self.assertIn("took itself", follow("w1", reachable=back_at_66))
        self.assertIn("took itself", follow(lambda now: "w1" if now >= 62 else "h1"))

    def test_leading_long_after_a_gap_in_the_contact_is_none(self):
        found = follow(
            lambda now: "w1" if now >= 200 else "h1",
            reachable=lambda now: frozenset(["h1"] * (now != 4)),
            claims=range(34, 200, 10),
            seconds=300,
        )
        self.assertIn("took itself", found)

    def test_knowing_no_leader_or_a_wrong_one_is_none(self):
        self.assertIn("knew no leader", follow(None))
        self.assertIn("followed gone", follow("gone"))
        self.assertIn("knew no leader", follow(None, uptime=lambda now: 600 if now % 9 else None))

    def test_knowing_no_leader_counts_if_it_knew_none_before(self):
        self.assertIsNone(follow(None, before=None))

    def test_a_good_daemon_has_time_to_learn(self):
        self.assertIsNone(follow(lambda now: "h1" if now > 90 else None, claims=[100]))
        self.assertIsNone(follow(None, heartbeats=range(40, 200, 15)))

    def test_a_leader_that_is_new_or_restarts_explains_it(self):
        self.assertIsNone(follow(None, uptime=lambda now: 20 + now))
        self.assertIsNone(follow("w1", uptime=lambda now: max(0, now - 50)))
        self.assertIsNone(follow(None, uptime=lambda now: now - 90 if now > 90 else 600))
        self.assertIsNone(follow(None, reachable=lambda now: frozenset(["h1"] * (now != 5))))


class EveryPair(unittest.TestCase):
    """Each fault meets each excuse, and passes only with those that are listed for it."""

    FAULTS = {
        "claims": {"claims": (31,)},
        "heartbeats": {"heartbeats": (1, 4)},
        "leads": {"leader": "w1"},
        "knows no leader": {"leader": None},
    }
    CIRCUMSTANCES = {
        "other claims": ({"lasting": Excuses(claims="an edit")}, ["claims"]),
        "other heartbeats": ({"lasting": Excuses(heartbeats="an edit")}, ["heartbeats"]),
        "job": ({"last_claim": "job"}, ["claims"]),
        "isolated": ({"is_isolated": True}, ["heartbeats"]),
        "dialling": ({"is_dialling": True}, ["heartbeats"]),
        "unobserved": ({"why_unobserved": "slow"}, list(FAULTS)),
        "drained or leaderless": ({"why_no_claims": "it is drained"}, ["claims"]),
        "busy": ({"why_busy": "its GPU was busy"}, ["claims"]),
        "refused": ({"last_claim": "refused"}, ["claims"]),
        "leader away": ({"reachable": frozenset(["h2"])}, ["leads", "knows no leader"]),
    }

    def judge(self, lasting=None, claims=CLAIMS, heartbeats=HEARTBEATS, **given):
        comparison = Comparison(USUAL, 0, lasting or Excuses())
        following = Following("w1", "h1", "h1", lambda: (9000, True))
        given = {"leader": "h1", "reachable": frozenset(["h1"]), "last_claim": "no-job", **given}
        for now in range(0, 106, 2):
            sent = [tuple(at for at in times if at <= now) for times in (claims, heartbeats)]
            following.add(Sample(now, now, *sent, **given), comparison)
        return comparison

    def test_all_excuses_are_tried(self):
        self.assertEqual(list(self.CIRCUMSTANCES), list(EXCUSES))

    def test_an_excuse_covers_only_its_own_check(self):
        for name, (circumstance, excused) in self.CIRCUMSTANCES.items():
            self.assertIsNone(self.judge(**circumstance).failure(), name)
            for fault, shown in self.FAULTS.items():
                with self.subTest(excuse=name, fault=fault):
                    comparison = self.judge(**circumstance, **shown)
                    self.assertEqual(comparison.failure() is None, fault in excused)

    def test_an_election_while_the_leader_is_away_is_inconclusive(self):
        comparison = self.judge(leader="w1", reachable=frozenset(["h2"]))
        self.assertEqual(
            comparison.not_shown(), {"following": "the leader did not lead throughout"}
        )


class Baselines(unittest.TestCase):
    def of(self, now, claims=(34, 44, 90), heartbeats=(4, 19, 34, 79, 94), **more):
        return tuple(baseline_of(Sample(now, now, claims, heartbeats, **more)))

    def test_ignore_jobs_and_single_pauses(self):
        self.assertEqual(self.of(95), (10, 15))

    def test_lack_what_has_stopped(self):
        self.assertEqual(self.of(400), (None, None))
        self.assertEqual(self.of(20, (), (1, 4)), (None, None))
        self.assertEqual(self.of(95, last_claim="refused"), (None, 15))

    def test_tell_long_jobs_from_a_long_interval(self):
        self.assertEqual(self.of(705, (100, 400, 700), last_claim="job")[0], 10)
        self.assertEqual(self.of(705, (100, 400, 700), last_claim="no-job")[0], 300)

    def test_take_no_single_gap_and_no_job_for_a_rhythm(self):
        for claims, jobs in (
            ((30, 345), ()),
            ((100, 400, 700), (100, 400)),
            ((0, 7200, 14400), ()),
        ):
            found = self.of(claims[-1] + 5, claims, last_claim="no-job", job_claims=jobs)
            self.assertEqual(found[0], 10)
        slow = self.of(9000, (100, 130, 160), last_claim="job", job_claims=(70,))
        self.assertEqual(slow[0], 30)

    def test_expect_claims_of_a_daemon_whose_first_one_got_a_job(self):
        self.assertEqual(self.of(9000, (31,), last_claim="job")[0], 10)

    def test_outlast_a_job(self):
        self.assertEqual(self.of(400, why_busy="busy")[0], 10)
