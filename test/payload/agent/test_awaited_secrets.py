"""A busy worker takes the secrets that it waits for with whatever switch comes next."""

from test_busy import SPEC, Armed, deploy

# isort: split
from agent import state
from agent.jobs import drain
from agent.jobs import pending_record as record
from agent.journal import Run
from agent.pending import switch
from agent.phases import rollback, secrets_files
from agent.release import awaited_secrets, fleet_record, leadership, release, versions
from agent.system import files

OLD = {"/etc/ringrift/cluster-tokenold": "1", "/etc/ringrift/secret-env-old": "2"}
NEW = {"/etc/ringrift/cluster-tokennew": "3", "/etc/ringrift/secret-env-new": "4"}


def release_with(secrets):
    """Returns what a run renders for these secrets."""
    token = [path for path in secrets if "token" in path]
    argv = ["python", "daemon.py", *(["--require-auth"] if token else [])]
    environment = {"STEP": "1", **({leadership.TOKEN_FILE: token[0]} if token else {})}
    return {"launch": {"argv": argv, "environment": environment}, "files": [], "secrets": secrets}


class AwaitedSecrets(Armed):
    def setUp(self):
        super().setUp()
        state.update(secrets={path: {} for path in {**OLD, **NEW}})
        spec = {**SPEC, "release": release_with(OLD), "deploy": deploy(2)}
        self.assertIsNone(self.send("arm", spec=spec))
        self.assertIsNone(self.send("record", awaitedSecrets=NEW))

    def begun(self):
        for _ in range(6):
            self.clock += 10
            if spec := switch.begin(Run("switch", "")):
                return spec
        return self.fail("no switch has begun")

    def test_an_earlier_switch_takes_them(self):
        state.update(secrets={path: {} for path in NEW})
        spec = self.begun()
        self.assertEqual(spec["release"], release_with(NEW))
        self.assertEqual(spec["digest"], files.digest_of(release_with(NEW)))

    def test_a_rollback_takes_them(self):
        stored = {}
        self.patch(versions, "previous_content", lambda _: release_with(OLD))
        self.patch(release, "store", stored.__setitem__)
        target = {"digest": "older"}
        rollback.store_target(target)
        self.assertEqual(stored, {target["digest"]: release_with(NEW)})

    def test_a_removal_takes_the_token_and_its_flag_away(self):
        self.send("record", awaitedSecrets={})
        self.assertEqual(awaited_secrets.given_to(release_with(OLD)), release_with({}))

    def test_a_cancelled_release_leaves_them_despite_the_leaders_rollback(self):
        self.patch(versions, "commit_of", lambda _: "running")
        self.assertIsNone(self.send("cancel", keepsSecrets=True, deploy=deploy(3, to=1)))
        self.leader["release"] = {"commit": "running", "rollbackAgeSeconds": 0}
        fact = record.fact()
        self.assertEqual((fact["keepsRelease"], fact["commit"]), (True, "running"))
        self.assertTrue(drain.has_lease())
        spec = self.begun()
        self.assertEqual((spec["release"]["secrets"], spec["keepsRelease"]), (NEW, True))
        self.assertNotIn("deploy", spec)

    def test_they_are_forgotten_after_a_failure(self):
        version = {"digest": "d", "commit": None}
        versions.mark_failed({"target": version, "fallback": version})
        self.assertEqual(awaited_secrets.given_to(release_with(OLD)), release_with(OLD))

    def test_they_are_forgotten_when_other_files_come(self):
        secrets_files.drop(Run("secrets", "w1"), {*OLD, *NEW})
        self.assertIsNone(awaited_secrets.load())

    def test_they_stay_when_the_same_files_come_again(self):
        state.update(wantedSecrets=sorted({*OLD, *NEW}))
        secrets_files.drop(Run("secrets", "w1"), {*OLD, *NEW})
        self.assertEqual(awaited_secrets.load(), NEW)

    def test_a_voter_keeps_each_part_of_the_fleets_record(self):
        fleet_record.keep({"revoked": [], "secrets": {"serial": 1}})
        fleet_record.keep({"secrets": {"serial": 2}})
        self.assertEqual(state.load()["fleetRecord"], {"revoked": [], "secrets": {"serial": 2}})
