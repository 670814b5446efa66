"""What probe and exporter report about a daemon's work."""

import json
import os
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True
PAYLOAD = Path(__file__).resolve().parents[3] / "payload"
sys.path.insert(0, str(PAYLOAD))

from agent.facts import newest, workload
from agent.system import env_file
from exporter import exposition, stall_watch, work_watch

DISK = "RINGRIFT_P2P_DISK_WARNING_THRESHOLD"
HEALTH = {"selfplay_jobs": 2, "training_jobs": 0, "gpu_percent": 0.0, "disk_percent": 71.5}


class InFolder(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        self.now = int(time.time())
        self.patch(newest, "RAMDRIVE", self.folder + "/ram")

    def patch(self, *target):
        patcher = mock.patch.object(*target)
        self.addCleanup(patcher.stop)
        return patcher.start()

    def write(self, name, age=0, text="x"):
        path = Path(self.folder, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        for one in (path, path.parent):
            os.utime(one, (self.now - age, self.now - age))


class Newest(InFolder):
    def search(self, kind, budget=100):
        found = newest.Search(self.folder, kind, budget)
        return found.modified and self.now - found.modified, found.is_estimate

    def test_counts_only_games_and_models_with_content(self):
        self.assertEqual(self.search("game"), (None, False))
        self.write("data/selfplay/p2p/a/games.jsonl", 500)
        self.write("ai-service/data/games/hex.db", 300)
        self.write("data/selfplay/p2p/b/games.jsonl", 10, "")
        self.write("data/selfplay/p2p/b/run.log", 10)
        self.write("data/selfplay/ahead.jsonl", -86400)
        self.write("models/best.pth", 900)
        os.symlink("..", self.folder + "/data/selfplay/p2p/circle")
        os.symlink("gone.pth", self.folder + "/models/latest.pth")
        self.assertEqual([self.search("game"), self.search("model")], [(300, False), (900, False)])

    def test_reads_the_newest_folders_first(self):
        for index in range(20):
            self.write(f"data/selfplay/{index}/games.jsonl", 100 + index)
        self.assertEqual(self.search("game", 35), (100, True))

    def test_takes_the_change_of_a_folder_that_is_too_large(self):
        for index in range(20):
            self.write(f"models/{index}.pth", 500 - index)
        self.assertEqual(self.search("model", 10), (481, True))


class LoopOutput(InFolder):
    def ages(self, kinds=("training-file", "promoted-model")):
        times = [newest.loop_output(self.folder, kind) for kind in kinds]
        return [at and self.now - at for at in times]

    def test_a_checkpoint_is_no_candidate_and_a_copied_one_counts_apart(self):
        kinds = ("candidate", "copied-candidate")
        for folder in ("models", "data/candidates/w1/models"):
            for ending in ("_20260101_010101.pth", "_averaged.pth", ".pth.tmp"):
                self.write(f"{folder}/candidate_hex8_2p{ending}")
        self.write("data/candidates/notes.txt")
        self.assertEqual(self.ages(kinds), [None, None])
        self.write("models/candidate_square19_2p_v5-heavy.pth", 900)
        self.write("data/candidates/w2/models/candidate_hex8_2p.pth", 500)
        self.assertEqual(self.ages(kinds), [900, 500])

    def test_candidates_backups_and_temporary_files_do_not_count(self):
        for name in ("candidate_a.pth", "canonical_a.backup.pth", "canonical_a.pth.tmp"):
            self.write("models/" + name)
        for name in ("tmpx1.npz", "auto_a.npz", "jsonl_auto_a.npz", ".a.npz", "a.tmp.npz"):
            self.write("data/training/" + name)
        self.write("data/training/empty.npz", 0, "")
        self.write("data/training/ahead.npz", -86400)
        os.symlink("gone.pth", self.folder + "/models/canonical_b.pth")
        self.assertEqual(self.ages(), [None, None])
        self.write("data/training/hex8_2p.npz", 500)
        self.write("models/canonical_a.pth", 900)
        self.assertEqual(self.ages(), [500, 900])


class Settings(InFolder):
    def test_limits_follow_the_variables_as_far_as_the_daemon_does(self):
        default = {"diskPercent": 70, "memoryPercent": 75, "minMemoryGb": 64}
        self.assertEqual(workload.limits({DISK: ""}), default)
        raised = {DISK: "85", "RINGRIFT_P2P_MEMORY_WARNING_THRESHOLD": "90"}
        self.assertEqual(workload.limits(raised), {**default, "diskPercent": 85})

    def test_the_env_file_overrides_nothing_and_makes_no_coordinator(self):
        self.write(".env.local", 0, "A=file\n B = '1' \nB=2\nRINGRIFT_IS_COORDINATOR=true\n")
        found = env_file.with_env_file({"A": "process"}, self.folder)
        self.assertEqual(found, {"A": "process", "B": "1"})

    def test_an_env_file_that_is_a_pipe_does_not_block(self):
        os.mkfifo(self.folder + "/.env.local")
        self.assertEqual(env_file.with_env_file({}, self.folder), {})

    @unittest.skipUnless(os.uname().sysname == "Linux", "needs Linux")
    def test_the_environment_is_the_daemons_and_not_the_forwarders(self):
        pids = []
        for environment in ({"RINGRIFT_P2P_SERVICE": "forwarder"}, {DISK: "80", "KEY": "x"}):
            child = subprocess.Popen(
                ["/bin/cat"], env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE
            )
            self.addCleanup(child.communicate)
            # Its answer shows that the program has been loaded.
            os.write(child.stdin.fileno(), b"\n")
            child.stdout.readline()
            pids.append(child.pid)
        self.assertEqual(workload.process_environment([None, *pids]), {DISK: "80"})

    def test_expected_jobs(self):
        leads = {"RINGRIFT_IS_COORDINATOR": "true"}
        for environment, switches, has_gpu, expected in [
            ({}, {}, True, [True, True]),
            ({}, {"selfplay": False}, False, [False, False]),
            (leads, {}, True, [False, False]),
            (leads, {"training": True}, True, [False, True]),
            ({"RINGRIFT_SELFPLAY_ENABLED": "No"}, {"selfplay": True}, True, [False, True]),
        ]:
            found = workload.expected_jobs(environment, switches, has_gpu)
            self.assertEqual([found["selfplay"], found["training"]], expected)


class Figures(InFolder):
    def test_gpu_use_is_only_reported_where_it_is_measured(self):
        for own, entry, expected in [
            ({"has_gpu": False}, {}, None),
            ({"has_gpu": True, "gpu_name": "Apple MPS"}, {}, None),
            ({"has_gpu": True, "gpu_name": "H100"}, {}, 0),
            ({"has_gpu": False}, {"gpus": 1}, 0),
        ]:
            found = workload.describe({"health": HEALTH, "self": own}, {}, entry)
            self.assertEqual(found["gpuPercent"], expected)

    def test_whether_the_daemon_sees_a_gpu_is_only_reported_on_a_host_with_one(self):
        self.patch(workload, "GPU_DEVICES", [self.folder + "/nvidia3"])
        self.assertIsNone(workload.sees_gpu({"has_gpu": False}, {}))
        self.assertIsNone(workload.sees_gpu({}, {"gpus": 1}))
        self.assertIs(workload.sees_gpu({"has_gpu": False}, {"gpus": 1}), False)
        self.write("nvidia3")
        self.assertIs(workload.sees_gpu({"has_gpu": False}, {}), False)

    def test_only_the_daemons_training_and_transfers_work_on_claims(self):
        kinds = [("training", True), ("training", False), ("selfplay", True)]
        jobs = [{"kind": kind, "accounted": accounted} for kind, accounted in kinds]
        self.patch(workload.running_jobs, "fact", lambda: jobs)
        self.patch(workload.running_jobs, "is_transferring", lambda: True)
        self.assertEqual(workload.claim_processes(), 2)

    def test_nonsense_is_unknown(self):
        for value in (float("nan"), float("inf"), -1, "7", True, 10**400):
            said = {"disk_percent": value, "selfplay_jobs": value}
            found = workload.describe({"health": said}, {}, {})
            self.assertEqual([found["diskPercent"], found["selfplayJobs"]], [None, None])

    def test_the_drain_of_a_deploy_excuses_only_a_host_without_a_job(self):
        self.patch(work_watch.drain, "has_lease", lambda: True)
        for jobs in (0, 1):
            work = workload.describe({"health": {"training_jobs": jobs}}, {}, {"gpus": 1})
            text = exposition.render(work_watch.samples_of(work, False))
            self.assertIn(f'p2p_work_expected{{kind="training"}} {jobs}', text)

    def test_a_drain_on_withdrawn_code_excuses_no_idle_gpu(self):
        self.patch(work_watch.drain, "has_lease", lambda: True)
        self.patch(work_watch.drain.files, "text_of", lambda _: "run-awaited")
        work = workload.describe({"health": {"training_jobs": 0}}, {}, {"gpus": 1})
        text = exposition.render(work_watch.samples_of(work, False))
        self.assertIn('p2p_work_expected{kind="training"} 1', text)

    def test_a_job_that_we_see_counts_whatever_the_daemon_says(self):
        self.patch(work_watch.drain, "has_lease", lambda: True)
        self.patch(work_watch.WorkWatch, "_inspect")
        self.patch(work_watch.WorkWatch, "_search", lambda *_: [])
        self.patch(os, "environ", {"GPUS": "1"})
        for kind in ("training", "selfplay", "evaluation", "other"):
            self.patch(workload.running_jobs, "with_evaluation").return_value = [{"kind": kind}]
            for said in ({}, {"selfplay_jobs": 0, "training_jobs": 0}):
                daemon = mock.Mock(
                    answering={"health": said, "startedAt": 5, "folder": self.folder}
                )
                lines = exposition.render(work_watch.WorkWatch(daemon).look()).splitlines()
                self.assertIn(f'p2p_jobs{{kind="{kind}"}} 1', lines)
                self.assertIn('p2p_work_expected{kind="training"} 1', lines)

    def test_a_long_stall_is_exported_while_it_is_recent(self):
        self.patch(stall_watch.observed, "OBSERVER", self.folder)
        place = 'p2p_long_stall_info{program="loop",what="scan in a.py"} 1'
        stack = [["os.walk", "", 0], ["scan", "a.py", 7]]
        for seconds, age, cause, is_exported in (
            (90, 5, "blocked", True),
            (50, 5, "blocked", False),
            (90, 1000, "blocked", False),
            (90, 5, "frozen", False),
        ):
            stall = {"at": self.now - age, "seconds": seconds, "cause": cause, "stack": stack}
            record = {"pid": os.getpid(), "places": [], "current": {**stall, "threadStack": []}}
            Path(self.folder, "loop.json").write_text(json.dumps(record))
            text = exposition.render(stall_watch.look())
            self.assertEqual(place in text, is_exported)
            self.assertEqual(f'_seconds{{program="loop"}} {seconds}' in text, is_exported)

    def test_the_exporter_asks_for_the_status_once_and_notices_a_drain(self):
        self.write("models/best.pth", 60)
        self.patch(work_watch.drain, "OPERATOR_FILE", self.folder + "/drain")
        self.patch(work_watch.ports, "holders", lambda _: [])
        self.patch(workload.running_jobs, "with_evaluation", list)
        self.patch(workload, "process_environment", lambda _: {DISK: "80"})
        status = self.patch(work_watch.health, "status_fact")
        status.side_effect = lambda *_, answers: answers.update({"self": {"memory_gb": 32}})
        answering = {"health": HEALTH, "address": "", "port": 1, "startedAt": 5}
        daemon = mock.Mock(answering={**answering, "folder": self.folder})
        watch = work_watch.WorkWatch(daemon)
        text = exposition.render(watch.look())
        for line in (
            'p2p_jobs{kind="selfplay"} 2',
            "p2p_disk_used_percent 71.5",
            "p2p_memory_installed_gb 32",
            'p2p_work_limit{cause="disk"} 80',
            'p2p_work_expected{kind="selfplay"} 1',
            f'p2p_newest_file_timestamp_seconds{{kind="model"}} {self.now - 60}.0',
        ):
            self.assertIn(line, text.splitlines())
        self.write("drain")
        self.assertIn('p2p_work_expected{kind="selfplay"} 1', exposition.render(watch.look()))
        daemon.answering["health"] = {**HEALTH, "selfplay_jobs": 0}
        self.assertIn('p2p_work_expected{kind="selfplay"} 0', exposition.render(watch.look()))
        self.assertEqual(status.call_count, 1)
        daemon.answering = None
        self.assertEqual(watch.look(), [])
