"""The observer as a .pth file loads it into real programs, and what the agent then reports."""

import json
import os
import pathlib
import signal
import subprocess
import sys
import time

from test_observer import InFolder

from agent.facts import observed
from agent.guards import guards
from agent.observer.observer_memory import process_rows
from agent.paths import OBSERVER

PROGRAM = """\
import asyncio, ctypes, os, subprocess, sys, threading, time
def count_jobs(secret):
    subprocess.run(["sleep", "3"])
def hold_gil():
    ctypes.PyDLL(None).sleep(4)
def crunch():
    time.sleep(0.3)
    sum(range(COUNT))
    while not done.is_set():
        sum(range(1000))
done = threading.Event()
async def main():
    await asyncio.sleep(0.7)
    print("ready", flush=True)
    {body}
    await asyncio.sleep(1)
{start}
"""

# The program's `main` awaits `scene`. A thread that calls `forward` keeps the GIL, and uses no CPU.
SCENE = """
import concurrent.futures, resource, p2p_fleet_observer as observer
if not hasattr(asyncio, "to_thread"):  # Python 3.8 lacks it.
    asyncio.to_thread = lambda *call: asyncio.get_running_loop().run_in_executor(None, *call)
keep_gil = ctypes.PyDLL(None).usleep
def forward(seconds):
    keep_gil(int(seconds * 1e6))
is_playing = threading.Event()
def play_match(calls, seconds):
    is_playing.set()
    for _ in range(calls):
        forward(seconds)
async def write_notes(more=11):
    while True:
        for _ in range(1 + more):
            with open(__file__ + ".notes", "a") as notes:
                notes.write("alive")
            # Each pause lets the match take the GIL, also on a loaded machine.
            if more and is_playing.is_set():
                time.sleep(0.02)
        await asyncio.sleep(0.1)
def wait_in_unknown_call():
    ctypes.CDLL(None).pause()
def start(function):
    threading.Thread(target=function, daemon=True).start()
def as_on_a_mac():
    observer.cpu_by_thread = lambda _: {{}}
    real = resource.getrusage
    resource.getrusage = lambda who: resource.struct_rusage((*real(who)[:14], 0, 0))
{}
asyncio.run(main())
"""


class InPrograms(InFolder):
    def setUp(self):
        super().setUp()
        venv = str(self.top / "venv")
        subprocess.run([sys.executable, "-m", "venv", "--without-pip", venv], check=True)
        for path, data in guards.observer.wanted_files(venv).items():
            pathlib.Path(path).write_bytes(data.replace(OBSERVER.encode(), bytes(self.top)))

    def start(self, body, script="p2p_orchestrator.py", start="asyncio.run(main())"):
        path = self.write("ai-service/scripts/" + script, PROGRAM.format(body=body, start=start))
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        child = subprocess.Popen([str(self.top / "venv/bin/python"), "-B", path], **pipes)
        self.addCleanup(child.communicate)
        self.addCleanup(child.kill)
        self.assertEqual(child.stdout.readline(), "ready\n")
        return child

    def stalls_after(self, *arguments, **options):
        child = self.start(*arguments, **options)
        self.assertEqual((child.stdout.read(), child.wait()), ("", 0))
        return observed.fact()["stalls"]

    def test_it_names_the_most_frequent_place_and_no_value(self):
        (stall,) = self.stalls_after("time.sleep(0.8); count_jobs('hunter2')", "master_loop.py")
        self.assertEqual((stall["program"], stall["cause"], stall["count"]), ("loop", "blocked", 1))
        self.assertEqual(
            stall["stack"],
            [
                ["subprocess.run", "", 0],
                ["count_jobs", "scripts/master_loop.py", 3],
                ["main", "scripts/master_loop.py", 15],
            ],
        )
        self.assertNotIn("hunter2", (self.top / "loop.json").read_text())
        self.assertNotIn("fatalAt", stall)

    def test_the_record_survives_a_kill_and_the_next_start(self):
        child = self.start("time.sleep(60)")
        while not observed.fact()["stalls"]:
            self.assertIsNone(child.poll())
            time.sleep(0.1)
        self.assertTrue(observed.fact()["stalls"][0]["lasts"])
        child.kill()
        child.wait()
        for (stall,) in (observed.fact()["stalls"], self.stalls_after("pass")):
            self.assertEqual((stall["stack"][0][0], stall["count"]), ("main", 1))
            self.assertEqual((stall["fatalAt"], stall.get("lasts", False)), (stall["at"], False))

    def test_it_tells_a_held_gil_from_a_frozen_process(self):
        child = self.start(
            "hold_gil(); await asyncio.sleep(1); print(flush=True); await asyncio.sleep(5)"
        )
        child.stdout.readline()
        child.send_signal(signal.SIGSTOP)
        time.sleep(3.5)
        child.send_signal(signal.SIGCONT)
        child.wait()
        self.assertEqual([one["cause"] for one in observed.fact()["stalls"]], ["frozen", "unseen"])

    def test_it_names_a_thread_that_starves_the_loop(self):
        body = (
            "threading.Thread(target=crunch, name='export').start();"
            "await asyncio.sleep(0.5); await asyncio.sleep(1); done.set()"
        )
        # The thread's one call is scaled to take about six seconds of CPU time.
        start = (
            "t = time.process_time(); sum(range(10**7))\n"
            "COUNT = int(6e7 / (time.process_time() - t)); asyncio.run(main())"
        )
        (stall,) = self.stalls_after(body, start=start)
        self.assertEqual((stall["cause"], stall["thread"]), ("starved", "export"))
        self.assertEqual(stall["threadStack"][0][0], "crunch")

    def stalls_of_scene(self, scene):
        return self.stalls_after("await scene()", start=SCENE.format(scene))

    def test_each_coroutine_that_blocks_in_one_helper_is_a_place(self):
        scene = """
def open_database(depth):
    open_database(depth - 1) if depth else time.sleep(3.5)
async def sweep_queue(): open_database(0)
async def count_games(): open_database(40)
async def scene():
    await sweep_queue(); await asyncio.sleep(1); await count_games()"""
        stalls = self.stalls_of_scene(scene)
        self.assertEqual(
            [[one["stack"][one["named"] - step][0] for step in (0, 1)] for one in stalls],
            [["count_games", "open_database"], ["sweep_queue", "open_database"]],
        )

    def test_it_names_a_thread_that_keeps_the_gil_while_it_waits(self):
        for system, calls, seconds in (("as_on_a_mac()", 7, 1.5), ("None", 20, 0.4)):
            scene = f"""
{system}
start(wait_in_unknown_call)
async def scene():
    task = asyncio.create_task(write_notes())
    await asyncio.sleep(2)
    await asyncio.to_thread(play_match, {calls}, {seconds})"""
            with self.subTest(system=system, seconds=seconds):
                # Under load, the process may freeze, and a Mac may see a stall without a place.
                stalls = [
                    one
                    for one in self.stalls_of_scene(scene)
                    if one["cause"] not in ("unseen", "frozen")
                ]
                (self.top / "daemon.json").unlink()
                self.assertEqual(
                    [(one["cause"], [frame[0] for frame in one["threadStack"]]) for one in stalls],
                    [("starved", ["forward", "play_match"])],
                )

    def test_the_longest_stall_names_the_thread_although_the_loop_answers_between_its_calls(self):
        scene = """
async def scene():
    task = asyncio.create_task(write_notes(0))
    await asyncio.sleep(2)
    await asyncio.to_thread(play_match, 4, 4)
    await asyncio.sleep(2)"""
        longest = max(self.stalls_of_scene(scene), key=lambda one: one["longestSeconds"])
        self.assertEqual([frame[0] for frame in longest["threadStack"]], ["forward", "play_match"])

    def test_it_blames_no_bystander_that_has_begun_to_wait_at_the_same_time(self):
        scene = """
as_on_a_mac()
async def scene():
    start(wait_in_unknown_call)
    await asyncio.to_thread(play_match, 3, 3.2)"""
        stalls = self.stalls_of_scene(scene)
        self.assertTrue(stalls)
        self.assertNotIn("wait_in_unknown_call", json.dumps(stalls))

    def test_a_freeze_on_a_mac_blames_no_thread(self):
        scene = """
as_on_a_mac()
async def scene():
    start(wait_in_unknown_call)
    await asyncio.sleep(6)"""
        child = self.start("await scene()", start=SCENE.format(scene))
        child.send_signal(signal.SIGSTOP)
        time.sleep(4)
        child.send_signal(signal.SIGCONT)
        child.wait()
        self.assertEqual([one["cause"] for one in observed.fact()["stalls"]], ["frozen"])

    def test_it_names_what_fills_the_default_pool_and_starts_no_thread_there(self):
        scene = """
def read_manifest(): done.wait()
def ask_peer(): done.wait()
async def scene():
    pool = concurrent.futures.ThreadPoolExecutor(4)
    asyncio.get_running_loop().set_default_executor(pool)
    await asyncio.sleep(2)
    assert not pool._threads
    calls = asyncio.gather(*map(asyncio.to_thread, [ask_peer] + [read_manifest] * 4))
    await asyncio.sleep(6)
    done.set(); await calls; await asyncio.sleep(1)"""
        (stall,) = self.stalls_of_scene(scene)
        self.assertEqual(
            (stall["cause"], stall["percent"], stall["threadStack"][stall["named"]][0]),
            ("pool", 75, "read_manifest"),
        )

    def test_it_ignores_other_loops_forks_and_the_time_after_the_loop(self):
        start = """
# Python warns of any fork in a process with threads.
import warnings; warnings.simplefilter('ignore')
async def block(): time.sleep(3.6)
asyncio.run(main())
if os.fork() == 0:
    asyncio.run(block()); os._exit(0)
threading.Thread(target=asyncio.run, args=(block(),)).start()
time.sleep(4); os.wait()"""
        child = self.start("pass", start=start)
        self.assertEqual(child.wait(), 0)
        self.assertEqual(observed.fact()["stalls"], [])
        self.assertEqual(json.loads((self.top / "daemon.json").read_text())["pid"], child.pid)

    def test_records_that_cannot_be_written_do_not_disturb_the_program(self):
        for name in ("daemon.json.new", "memory.json.lock"):
            (self.top / name).mkdir()
        self.assertEqual(self.stalls_after("pass"), [])

    def test_it_stays_out_of_other_scripts_and_obeys_its_switch(self):
        self.stalls_after("pass", "train.py")
        self.write("switch", "off\n")
        self.assertEqual(self.start("pass").wait(), 0)
        self.assertEqual((list(self.top.glob("*.json*")), observed.fact()), ([], None))

    def test_it_finds_a_real_process_with_its_script_and_size(self):
        child = self.start("data = b'x' * (64 << 20); print(flush=True); await asyncio.sleep(60)")
        child.stdout.readline()
        _, parent, size, name = next(one for one in process_rows() if one[0] == child.pid)
        self.assertEqual((parent, name), (os.getpid(), "p2p_orchestrator.py"))
        self.assertTrue(64 << 20 < size < 128 << 20, size)

    def test_10000_samples_while_threads_come_and_go(self):
        start = """
import p2p_fleet_observer as observer
def churn():
    while not done.is_set():
        short = threading.Thread(target=lambda: [[[]] for _ in range(300)])
        short.start(); short.join()
def sample():
    usage, main = observer.Usage(), threading.main_thread().ident
    for _ in range(10000):
        before, usage = usage, observer.Usage(usage)
        observer.take_sample(main, before, usage)
        observer.read_frames(usage.names, observer.trace_of)
    done.set()
async def work():
    print("ready", flush=True)
    threads = [threading.Thread(target=one) for one in (churn, churn, churn, sample)]
    for one in threads: one.start()
    while threads[-1].is_alive(): await asyncio.sleep(0)
    has_finished = done.is_set()
    done.set()
    assert has_finished
sys.setswitchinterval(1e-4)
asyncio.run(work())"""
        self.stalls_after("pass", start=start)
