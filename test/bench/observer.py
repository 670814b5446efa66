"""Measures what the observer costs a program: python3 test/bench/observer.py [SECONDS]"""

from __future__ import annotations

import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "payload"))

from agent.guards import guards
from agent.paths import OBSERVER

# The program has 40 threads that wait, and its loop either waits or is stalled all the time.
PROGRAM = """\
import asyncio, re, sys, threading, time
async def main(seconds, is_stalled):
    for _ in range(40):
        threading.Thread(target=threading.Event().wait, daemon=True).start()
    await asyncio.sleep(1)
    before = time.process_time()
    time.sleep(seconds) if is_stalled else await asyncio.sleep(seconds)
    share = (time.process_time() - before) / seconds
    print(share, re.search(r"VmHWM:\\s*(\\d+)", open("/proc/self/status").read())[1])
asyncio.run(main(float(sys.argv[1]), sys.argv[2] == "stalled"))
"""


def start(top: Path, switch: str, state: str, seconds: str) -> subprocess.Popen[bytes]:
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", top], check=True)
    for path, data in guards.observer.wanted_files(str(top)).items() if switch == "on" else ():
        Path(path).write_bytes(data.replace(OBSERVER.encode(), bytes(top)))
    (top / "switch").write_text(switch)
    (top / "p2p_orchestrator.py").write_text(PROGRAM)
    command = [str(top / "bin/python"), "-B", str(top / "p2p_orchestrator.py"), seconds, state]
    return subprocess.Popen(command, stdout=subprocess.PIPE)


def main(seconds: str = "60") -> None:
    with tempfile.TemporaryDirectory() as folder:
        runs = {
            state: [start(Path(folder, state + one), one, state, seconds) for one in ("off", "on")]
            for state in ("idle", "stalled")
        }
        for state, pair in runs.items():
            without, observed = ([*map(float, one.communicate()[0].split())] for one in pair)
            cpu, memory = 100 * (observed[0] - without[0]), (observed[1] - without[1]) * 1.024e-3
            print(f"{state} loop: {cpu:.2f} % of a core, {memory:.1f} MB")


if __name__ == "__main__":
    main(*sys.argv[1:])
