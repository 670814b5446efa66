"""The observer's records, and its view of a made-up machine's memory."""

import json
import os
import pathlib
import tempfile
import time
import unittest
from unittest import mock

import private  # noqa: F401

from agent.facts import observed
from agent.observer import observer_gil, observer_memory, observer_stalls


class InFolder(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.top = pathlib.Path(folder.name)
        self.patch(observed, "OBSERVER", folder.name)
        self.write("switch", "on\n")

    def patch(self, owner, name, value):
        patcher = mock.patch.object(owner, name, value)
        patcher.start()
        self.addCleanup(patcher.stop)

    def write(self, name, text):
        path = self.top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return str(path)


class Records(InFolder):
    def test_a_record_keeps_its_size_and_its_longest_stall(self):
        places, now = [], int(time.time())
        for index in range(3000):
            stack = [[f"f{index % 100 if index % 2 else 0}", "a.py", index]]
            stall = {"cause": "blocked", "stack": stack, "threadStack": []}
            stall.update(at=now - 100 * (2999 - index), seconds=500 if index == 2501 else 4)
            places = observer_stalls.with_stall(places, stall)
        self.write("daemon.json", json.dumps({"pid": 0, "places": places, "current": None}))
        stalls = {one["stack"][0][0]: one for one in observed.fact()["stalls"]}
        self.assertEqual((len(stalls), stalls["f1"]["longestSeconds"]), (16, 500))
        # It stalls every 200 s, and the current hour has only begun.
        self.assertTrue(23 * 18 <= stalls["f0"]["count"] <= 24 * 18, stalls["f0"]["count"])

    def test_a_place_keeps_the_stack_of_its_longest_stall_and_the_time_of_its_last(self):
        places = []
        for at, seconds, helper in ((100, 4, "a"), (200, 12, "b"), (300, 5, "c")):
            stack = [[helper, "a.py", 1], ["scan", "a.py", 2], ["sweep", "a.py", 3]]
            stall = {"cause": "blocked", "stack": stack, "named": 2, "at": at, "seconds": seconds}
            places = observer_stalls.with_stall(places, stall)
        (place,) = places
        self.assertEqual((place["stack"][0][0], place["at"], place["seconds"]), ("b", 300, 5))

    def test_long_stalls_of_earlier_processes_make_room_for_short_ones_of_this(self):
        places = []
        for at in range(20):
            stall = {"cause": "blocked", "stack": [[f"f{at}", "a.py", 1]], "at": at}
            stall["seconds"] = 138 if at < 16 else 4
            places = observer_stalls.with_stall(places, stall, started=16 if at >= 16 else 0)
        self.assertLessEqual({16, 17, 18, 19}, {one["at"] for one in places})

    def test_threads_are_blamed_for_the_gil_only_if_they_do_the_same_work(self):
        game, other = ((("play", "a.py", 1),), 0), ((("scan", "a.py", 9),), 0)
        self.assertIn(observer_gil.find_holder(1, {2: game, 3: game}, None), (2, 3))
        self.assertIsNone(observer_gil.find_holder(1, {2: game, 3: other}, None))

    def test_no_function_is_blamed_for_a_pool_that_many_share(self):
        samples = {("pool", ((), 0), "", (((f"f{n}", "a.py", 1),), 0)): 1 for n in range(8)}
        self.assertEqual(observer_stalls.summary(samples, 9)["threadStack"], ())

    def test_damaged_records_count_as_empty_and_are_replaced(self):
        for text in (
            "",
            "[]",
            '{"places": [1], "current": 1, "shortages": [NaN]}',
            '{"places": 3}',
        ):
            for name in ("daemon", "memory"):
                self.write(name + ".json", text)
            self.assertEqual(observed.fact(), {"isActive": False, "stalls": [], "shortages": []})
            observer_stalls.StallWatch(str(self.top / "daemon.json"), 0).begin()
            self.assertEqual(json.loads((self.top / "daemon.json").read_text())["places"], [])

    def test_names_the_coroutine_that_blocks_longest_over_all_its_calls(self):
        def blocked(call, coroutine):
            stack = ((call, "app.py", 1), (coroutine, "app.py", 2))
            return "blocked", (stack, 1), "", ((), 0)

        samples = {blocked(call, "many"): 3 for call in "abc"}
        stall = observer_stalls.summary({**samples, blocked("d", "other"): 4}, 13)
        self.assertEqual((stall["stack"][1][0], stall["percent"]), ("many", 69))

    def test_a_part_without_a_place_joins_the_part_that_names_the_thread(self):
        unseen, nowhere = observer_gil.UNEXPLAINED, ((), 0)
        starved = "starved", nowhere, "pool-1", ((("play", "app.py", 1),), 0)
        blocked = "blocked", ((("save", "app.py", 2),), 0), "", nowhere
        for parts, gap, expected in (
            ((unseen, unseen, starved), 0.3, [("starved", 12)]),
            ((starved, unseen), 0.3, [("starved", 8)]),
            ((starved, unseen), 20, [("unseen", 4), ("starved", 4)]),
            ((blocked, unseen), 0.3, [("unseen", 4), ("blocked", 4)]),
        ):
            with self.subTest(parts=[one[0] for one in parts], gap=gap):
                watch = observer_stalls.StallWatch(str(self.top / "daemon.json"), 0)
                for sample in parts:
                    watch.add(sample, 4)
                    watch.seen += gap + 4
                    watch.end_stall(4)
                stalls = observed.stalls_of("daemon")
                self.assertEqual(
                    [(one["cause"], one["longestSeconds"]) for one in stalls], expected
                )
                self.assertEqual({one["count"] for one in stalls}, {1})


class Memory(InFolder):
    def setUp(self):
        super().setUp()
        self.patch(observer_memory, "PROC", str(self.top / "proc"))
        self.patch(observer_memory, "CGROUPS", str(self.top / "cgroup"))
        self.write("proc/vmstat", "oom_kill 2\n")
        self.process(10, 1, 1, "python", "scripts/p2p_orchestrator.py", "--token", "hunter2")
        self.process(11, 10, 4, "/v/bin/python3", "-u", "-m", "app.training.train", "hunter2.py")
        self.process(12, 11, 3, "python", "-c", "hunter2")
        self.process(13, 1, 2, "rsync", "hunter2")
        self.watch = observer_memory.MemoryWatch(str(self.top / "memory.json"))
        self.watch.begin()

    def process(self, pid, parent, gib, *argv):
        pages = (gib << 30) // os.sysconf("SC_PAGE_SIZE")
        name = os.path.basename(argv[0])
        self.write(f"proc/{pid}/stat", f"{pid} ({name}) S {parent} {'0 ' * 19}{pages} 0\n")
        self.write(f"proc/{pid}/cmdline", "\0".join(argv) + "\0")

    def outcomes_at(self, percent):
        self.write("proc/meminfo", f"MemTotal: 1000 kB\nMemAvailable: {1000 - 10 * percent} kB\n")
        self.watch.tick()
        return [one["outcome"] for one in observed.shortages()]

    def test_a_kill_keeps_the_trees_from_before_it(self):
        self.assertEqual(self.outcomes_at(80), [])
        self.assertEqual(self.outcomes_at(93), ["lasts"])
        self.write("proc/vmstat", "oom_kill 3\n")
        self.process(11, 10, 0, "python")
        self.assertEqual(self.outcomes_at(95), ["kill"])
        self.assertEqual(
            [tuple(one.values()) for one in observed.shortages()[0]["trees"]],
            [
                ("app.training.train", 7 << 30, 2),
                ("rsync", 2 << 30, 1),
                ("p2p_orchestrator.py", 1 << 30, 1),
            ],
        )
        for _ in range(9):
            self.assertEqual(self.outcomes_at(91), ["lasts", "kill"])
            self.assertEqual(self.outcomes_at(50), ["eased", "kill"])
        self.assertNotIn("hunter2", (self.top / "memory.json").read_text())

    def test_the_next_daemon_tells_a_reboot_from_an_exit(self):
        self.outcomes_at(93)
        self.watch.begin()
        self.assertEqual(self.outcomes_at(93), ["lasts", "exit"])
        with mock.patch.object(time, "clock_gettime", return_value=-5):
            self.watch.begin()
        self.assertEqual(self.outcomes_at(20), ["reboot", "exit"])

    def test_a_mac_is_asked_through_psutil_and_ps(self):
        self.patch(observer_memory, "PROC", str(self.top / "absent"))
        psutil = mock.Mock(virtual_memory=lambda: mock.Mock(total=100, available=4))
        table = b" 7 1 300 /F/MacOS/Python -u scripts/export.py hunter2\n 8 7 100 /F/Python -c x\n"
        with mock.patch.dict("sys.modules", psutil=psutil), mock.patch("subprocess.run") as run:
            run.return_value.stdout = table
            self.watch.tick()
        (shortage,) = observed.shortages()
        tree = {"name": "export.py", "bytes": 400 << 10, "processes": 2}
        self.assertEqual((shortage["percent"], shortage["trees"]), (96, [tree]))

    def test_the_limit_of_a_container_counts_without_the_file_cache(self):
        for entry, folder, limit, use, cache in (
            ("0::/a/b", "a", "max", "current", "inactive_file"),
            (
                "4:memory:/docker/1",
                "memory",
                "limit_in_bytes",
                "usage_in_bytes",
                "total_active_file",
            ),
        ):
            self.write("proc/self/cgroup", entry + "\n")
            self.write(f"cgroup/{folder}/memory.{limit}", "100\n")
            self.write(f"cgroup/{folder}/memory.{use}", "99\n")
            self.write(f"cgroup/{folder}/memory.stat", f"{cache} 2\n")
            self.assertEqual(self.outcomes_at(10), ["lasts"])
            self.assertEqual(observed.shortages()[0]["percent"], 97)
            self.write(f"cgroup/{folder}/memory.stat", f"{cache} 60\n")
            self.assertEqual(self.outcomes_at(10), ["eased"])
