"""Runs a command; prints seconds, its processor time, and the most memory that its processes had together, as JSON on fd 3."""
import json
import os
import resource
import subprocess
import sys
import threading
import time

# Seconds. On busy cores Ansible needs minutes for a handful of hosts, and says nothing meanwhile.
LONGEST = 3600


def memory(pid):
    """Bytes of a process; of pages that several have, its share."""
    with open("/proc/%d/smaps_rollup" % pid) as stream:
        return next(int(line.split()[1]) << 10 for line in stream if line.startswith("Pss:"))


def below(root):
    """Bytes of a process and all below it."""
    total, waiting = 0, [root]
    while waiting:
        pid = waiting.pop()
        try:
            total += memory(pid)
            for task in os.listdir("/proc/%d/task" % pid):
                with open("/proc/%d/task/%s/children" % (pid, task)) as stream:
                    waiting += [int(child) for child in stream.read().split()]
        except (OSError, StopIteration):
            # It has ended.
            continue
    return total


def watch(pid, most):
    pause = 0.2
    while True:
        time.sleep(pause)
        began = time.thread_time()
        most[0] = max(most[0], below(pid))
        # At most a twentieth of a core.
        pause = max(0.2, 20 * (time.thread_time() - began))


began = time.monotonic()
child = subprocess.Popen(sys.argv[1:])
most = [0]
threading.Thread(target=watch, args=(child.pid, most), daemon=True).start()
try:
    code = child.wait(LONGEST)
except subprocess.TimeoutExpired:
    child.kill()
    code = child.wait()
used = resource.getrusage(resource.RUSAGE_CHILDREN)
os.write(3, json.dumps({"code": code, "seconds": time.monotonic() - began, "processor": used.ru_utime + used.ru_stime, "memory": most[0]}).encode())
