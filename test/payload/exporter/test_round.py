"""What the exporter reports about the team's services and about copies."""

import sys
import unittest
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True
PAYLOAD = Path(__file__).resolve().parents[3] / "payload"
sys.path.insert(0, str(PAYLOAD))

from exporter import exposition, round_watch, surroundings


def page(samples):
    return [line for line in exposition.render(samples).splitlines() if not line.startswith("#")]


class Services(unittest.TestCase):
    def test_an_error_is_the_same_at_each_crash_and_a_standby_has_none(self):
        found = {
            "loop": {"condition": "crashed", "why": "pid 812: KeyError", "exits": 3},
            "web": {"condition": "standby", "why": "h2 leads", "exits": 0},
        }
        with mock.patch.object(round_watch.team_services, "conditions", lambda: found):
            lines = page(round_watch.services())
        self.assertIn('p2p_team_service_state{service="web",state="standby"} 1', lines)
        self.assertEqual(
            [line for line in lines if "error" in line],
            ['p2p_team_service_error_info{error="pid ~: KeyError",service="loop"} 1'],
        )

    def test_they_are_not_also_reported_as_support_services(self):
        with mock.patch.object(surroundings.support, "known", lambda: ["exporter", "team-loop"]):
            self.assertEqual(surroundings.SupportWatch().look(), [])


class Copies(unittest.TestCase):
    def lines(self, fact):
        with mock.patch.object(round_watch.copy_status, "fact", lambda: fact):
            return page(round_watch.copies())

    def test_a_rule_has_five_samples_however_many_sources_fail(self):
        rule = {"name": "games", "behindFiles": 2, "behindBytes": 9, "behindSeconds": 70}
        rule["deferredFiles"] = 3
        problems = [{"source": f"v{index}", "error": "timed out"} for index in range(5)]
        rules = [{**rule, "failingSources": 400, "problems": problems}]
        self.assertEqual(
            self.lines({"running": True, "rules": rules}),
            [
                "p2p_copier_running 1",
                'p2p_copy_behind_files{rule="games"} 2',
                'p2p_copy_behind_bytes{rule="games"} 9',
                'p2p_copy_behind_seconds{rule="games"} 70',
                'p2p_copy_deferred_files{rule="games"} 3',
                'p2p_copy_failing_sources{rule="games"} 400',
                'p2p_copy_error_info{error="v0: timed out",rule="games"} 1',
            ],
        )
        self.assertEqual(self.lines({"running": False, "rules": rules}), ["p2p_copier_running 0"])
        self.assertEqual(self.lines(None), [])

    def test_a_standby_reports_its_copy_also_without_a_copier(self):
        def lines(age, error=None):
            copy = {"ageSeconds": age, "maxAgeSeconds": 600, "error": error}
            return sorted(self.lines({"running": False, "rules": [], "standby": copy}))[1:]

        self.assertEqual(
            lines(600), ["p2p_standby_copy_age_seconds 600", "p2p_standby_copy_stale 0"]
        )
        self.assertIn("p2p_standby_copy_stale 1", lines(601))
        self.assertEqual(
            lines(None, "full"),
            ['p2p_standby_copy_error_info{error="full"} 1', "p2p_standby_copy_stale 1"],
        )

    def test_a_standby_names_deleted_files_and_one_that_is_behind(self):
        path = "data/training/square19_4p_combined.npz"
        copy = {
            **{"ageSeconds": 1, "maxAgeSeconds": 600, "error": None, "kept": {"bytes": 9}},
            "deletion": {"files": 4, "paths": ["a.db", "<b>.db"]},
            "behind": {"seconds": 700, "error": f"{path}: 2.5 GiB more do not fit"},
        }
        lines = self.lines({"running": True, "rules": [], "standby": copy})
        self.assertEqual(
            sorted(line for line in lines if "_cop" not in line),
            [
                f'p2p_standby_behind_info{{error="{path}: ~ GiB more do not fit"}} 1',
                "p2p_standby_behind_seconds 700",
                'p2p_standby_deletion_info{what="a.db, b.db"} 1',
                "p2p_standby_kept_bytes 9",
                "p2p_standby_unaccepted_files 4",
            ],
        )


if __name__ == "__main__":
    unittest.main()
