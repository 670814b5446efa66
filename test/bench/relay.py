"""Latency and throughput over each kind of relay beside the direct path, in one run on loopback.

    python3 test/bench/relay.py [--seconds 9] [--mebibytes 768] [--against REVISION]

One node asks others that differ only in the path that leads to them. Every forwarder is a process of its own. Brokers are
Debian's, as the tests unpack them (test/components/relay); those that are not there are left out. With --against, a second set of
forwarders runs the code of that revision or folder on the same brokers, and the two sets take turns.
"""
import argparse
import glob
import itertools
import json
import multiprocessing
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from paths import ROOT, connect, download, identities, latency, serve_origin, upload

ASKER, RELAY = "asker", "relay"
# Path in the table → the node to which it leads.
PATHS = {"direct": "neighbour", "own relay": "hidden", "nats": "hidden-nats", "redis": "hidden-redis", "rabbitmq": "hidden-rabbitmq"}
SCHEMES = {"nats": "nats", "redis": "redis", "rabbitmq": "amqp"}
FIRST_NUMBER = 4000100
PASSWORD = "bench"
VARIANT_PORTS = 70
LIBRARIES = ("nats_py", "redis", "async_timeout", "pamqp")


def loopback(name):
    return "127.%d.%d.%d" % tuple(((FIRST_NUMBER + number_of(name)) >> shift & 255) + (64 if shift == 16 else 0) for shift in (16, 8, 0))


def number_of(name):
    return (ASKER, RELAY, *PATHS.values()).index(name)


def write(path, content):
    with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "w") as stream:
        stream.write(content)
    return path


def broker_command(kind, root, folder, port):
    """(argv, environment); all of a broker's ports are on the loopback."""
    usr = os.path.join(root, "usr")
    if kind == "nats":
        config = 'listen: "127.0.0.1:%d"\nauthorization { user: fleet, password: %s }\n' % (port, PASSWORD)
        return [os.path.join(usr, "sbin", "nats-server"), "-c", write(os.path.join(folder, "nats.conf"), config)], {}
    if kind == "redis":
        config = 'port %d\nbind 127.0.0.1\nsave ""\nrequirepass %s\n' % (port, PASSWORD)
        libraries = ":".join(glob.glob(os.path.join(usr, "lib", "*-linux-gnu")))
        return [os.path.join(usr, "bin", "redis-server"), write(os.path.join(folder, "redis.conf"), config)], {"LD_LIBRARY_PATH": libraries}
    config = "listeners.tcp.1 = 127.0.0.1:%d\ndefault_user = fleet\ndefault_pass = %s\n" % (port, PASSWORD)
    environment = {
        "RABBITMQ_CONFIG_FILE": write(os.path.join(folder, "rabbitmq.conf"), config),
        "ERL_EPMD_PORT": str(port + 10), "RABBITMQ_DIST_PORT": str(port + 11),
    }
    return ["sh", os.path.join(ROOT, "components", "features", "relay", "rabbitmq.sh"), root], environment


def start_broker(kind, root, folder, port):
    argv, environment = broker_command(kind, root, folder, port)
    process = subprocess.Popen(
        argv, env={**os.environ, "HOME": folder, **environment}, cwd=folder, start_new_session=True,
        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
    )
    try:
        connect(("127.0.0.1", port), 300).close()
    except BaseException:
        os.killpg(process.pid, signal.SIGKILL)
        raise
    return process


def start_forwarder(name, listed, paths, folder, base, command, variant=0):
    """All of them have the same daemon, at port `base`, and ports of their own behind it. Each variant is a fleet of its own."""
    entries, index, daemon, certified = {}, number_of(name), base, name
    base, name = base + variant * VARIANT_PORTS, "%s%d" % (name, variant)
    for node in (ASKER, RELAY, *(PATHS[path] for path in paths)):
        kind = next((path for path in paths if PATHS[path] == node and path in SCHEMES), None)
        relay = "broker:" + kind if kind else "%s%d" % (RELAY, variant) if node == PATHS["own relay"] else None
        path = {"relay": [relay]} if relay else {"direct": "127.0.0.1:%d" % (base + 10 + number_of(node))}
        # They share this machine's addresses, so each finds the others at a port of its own.
        entries["%s%d" % (node, variant)] = {"number": FIRST_NUMBER + number_of(node), "port": base + 30 + index, "watch": True, **path, **listed[node]}
    own = {
        "node": name, "daemonPort": daemon, "inboundHost": "127.0.0.1", "inboundPort": base + 10 + index,
        "adminPort": base + 20 + index, "identity": identities.identity(folder, certified), "brokersFile": os.path.join(folder, "brokers"),
    }
    fleet = {"nodes": entries, "brokers": {"broker:" + path: path for path in paths if path in SCHEMES}}
    argv = [*command, "--settings", write(os.path.join(folder, name + ".json"), json.dumps(own))]
    argv += ["--nodes", write(os.path.join(folder, name + "-nodes.json"), json.dumps(fleet))]
    return subprocess.Popen([*argv, "--state", os.path.join(folder, "state-" + name)], stderr=subprocess.DEVNULL)


def wait_for(address):
    """Until the daemon at the other end answers."""
    end = time.monotonic() + 60
    while True:
        sock = connect(address)
        sock.sendall(b"GET /small HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n")
        answer = sock.recv(4096)
        sock.close()
        if answer.startswith(b"HTTP/1.1 200"):
            return
        if time.monotonic() > end:
            raise SystemExit("no answer: %r" % answer)
        time.sleep(0.2)


def forwarder_command(root: str, python: str, wheels: str) -> list:
    """The forwarder of a checkout, with the brokers' libraries if it takes any."""
    folder = os.path.join(root, "payload", "forwarder")
    projects = LIBRARIES if glob.glob(os.path.join(folder, "**", "libraries.py"), recursive=True) else ()
    found = [wheel for project in projects for wheel in glob.glob(os.path.join(wheels, project + "-*.whl"))]
    return [python, "-IB", folder, *(word for wheel in found for word in ("--library", wheel))]


def checkout(revision: str, folder: str) -> str:
    """A folder with the forwarder of a revision; a folder stands for itself."""
    if os.path.isdir(revision):
        return revision
    archive = subprocess.run(["git", "-C", ROOT, "archive", revision, "payload/forwarder"], check=True, stdout=subprocess.PIPE)
    subprocess.run(["tar", "-xC", folder], input=archive.stdout, check=True)
    return folder


def cpu_seconds(processes: list) -> float:
    return sum(int(Path("/proc/%d/schedstat" % process.pid).read_text().split()[0]) for process in processes) / 1e9


def peak_megabytes(process: subprocess.Popen) -> float:
    return int(Path("/proc/%d/status" % process.pid).read_text().split("VmHWM:")[1].split()[0]) * 1024 / 1e6


def measure(targets, options):
    """In turns, so that a busy moment of the machine meets all of them. A target is an address and the forwarders on its path."""
    size = (options.mebibytes << 20) // options.rounds
    found = {key: {"latency": [], "download": [], "upload": [], "cpu": []} for key in targets}
    for turn in range(options.rounds):
        for key, (address, processes) in list(targets.items())[::-1 if turn % 2 else 1]:
            found[key]["latency"] += latency(address, options.seconds / options.rounds)
            before = cpu_seconds(processes)
            found[key]["download"].append(download(address, size))
            found[key]["upload"].append(upload(address, size))
            found[key]["cpu"].append((cpu_seconds(processes) - before) / (2 * size / (1 << 30)))
    return found


def summary(found: dict, processes: list) -> dict:
    times = sorted(found["latency"])
    return {
        "medianMilliseconds": round(statistics.median(times), 2),
        "p99Milliseconds": round(times[int(len(times) * 0.99)], 2),
        "downloadMiBs": round(statistics.median(found["download"])),
        "uploadMiBs": round(statistics.median(found["upload"])),
        "cpuSecondsPerGiB": round(statistics.median(found["cpu"]), 2),
        # Of the node at the far end. Like all of them it is connected to every relay, and has loaded every library.
        "peakMegabytes": round(peak_megabytes(processes[1])),
    }


def ratios(now: dict, before: dict) -> dict:
    """Medians of the ratios within each round."""
    return {key: round(statistics.median(one / other for one, other in zip(now[key], before[key])), 2) for key in ("download", "upload", "cpu")}


def main():
    cache = os.environ.get("FLEET_CACHE", os.path.expanduser("~/.cache/p2p-fleet"))
    unpacked = sorted(glob.glob(os.path.join(cache, "brokers-????????????", "root")), key=lambda root: os.path.getmtime(os.path.dirname(root)))
    wheels = sorted(map(os.path.dirname, glob.glob(os.path.join(cache, "wheels-????????????", "pamqp-*.whl"))), key=os.path.getmtime)
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seconds", type=float, default=9, help="of small requests, for each path")
    parser.add_argument("--mebibytes", type=int, default=768, help="of bodies in each direction, for each path")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--port", type=int, default=23200, help="first of a range of 140")
    parser.add_argument("--brokers", default=unpacked[-1] if unpacked else None, help="folder with the unpacked packages")
    parser.add_argument("--python", default=sys.executable)
    parser.add_argument("--against", metavar="REVISION", help="compare with the forwarder of this revision, or of this checkout")
    parser.add_argument("--only", nargs="+", choices=list(PATHS), default=list(PATHS), metavar="PATH", help="measure only these paths")
    parser.add_argument("--wheels", default=wheels[-1] if wheels else "", help="folder with the brokers' libraries; default: the lab's")
    options = parser.parse_args()
    base = options.port
    paths = [path for path in options.only if path not in SCHEMES or options.brokers]
    origin = multiprocessing.Process(target=serve_origin, args=(base,), daemon=True)
    origin.start()
    brokers, running = {}, {}
    with tempfile.TemporaryDirectory() as folder:
        try:
            urls = {}
            for index, kind in enumerate(path for path in paths if path in SCHEMES):
                port = base + 40 + index
                brokers[kind] = start_broker(kind, options.brokers, folder, port)
                user = "" if kind == "redis" else "fleet"
                urls["broker:" + kind] = {"url": "%s://%s:%s@127.0.0.1:%d" % (SCHEMES[kind], user, PASSWORD, port)}
            write(os.path.join(folder, "brokers"), json.dumps(urls))
            listed = identities.issue(folder, (ASKER, RELAY, *PATHS.values()))
            roots = [ROOT, checkout(options.against, folder)] if options.against else [ROOT]
            for variant, root in enumerate(roots):
                command = forwarder_command(root, options.python, options.wheels)
                for name in (ASKER, RELAY, *(PATHS[path] for path in paths)):
                    running[name, variant] = start_forwarder(name, listed, paths, folder, base, command, variant)
            targets = {}
            for path, variant in itertools.product(paths, range(len(roots))):
                address = (loopback(PATHS[path]), base + variant * VARIANT_PORTS + 30 + number_of(ASKER))
                targets[path, variant] = address, [running[name, variant] for name in (ASKER, PATHS[path], RELAY)]
                wait_for(address)
            found = measure(targets, options)
            tables = [{path: summary(found[path, variant], targets[path, variant][1]) for path in paths} for variant in range(len(roots))]
            result = {"paths": tables[0], "python": sys.version.split()[0]}
            if options.against:
                result.update(against=tables[1], ratios={path: ratios(found[path, 0], found[path, 1]) for path in paths})
            print(json.dumps(result, indent=1))
        finally:
            for process in running.values():
                process.terminate()
                process.wait()
            for process in brokers.values():
                os.killpg(process.pid, signal.SIGKILL)
                process.wait()
            origin.terminate()


if __name__ == "__main__":
    main()
