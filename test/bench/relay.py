"""Latency and throughput over each kind of relay beside the direct path, in one run on loopback.

    python3 test/bench/relay.py [--seconds 9] [--mebibytes 768]

One node asks others that differ only in the path that leads to them. Every forwarder is a process of its own. Brokers are
Debian's, as the tests unpack them (test/components/relay); those that are not there are left out.
"""
import argparse
import glob
import json
import multiprocessing
import os
import signal
import statistics
import subprocess
import sys
import tempfile
import time

from paths import ROOT, connect, download, latency, serve_origin, upload

ASKER, RELAY = "asker", "relay"
# Path in the table → the node to which it leads.
PATHS = {"direct": "neighbour", "own relay": "hidden", "nats": "hidden-nats", "redis": "hidden-redis", "rabbitmq": "hidden-rabbitmq"}
SCHEMES = {"nats": "nats", "redis": "redis", "rabbitmq": "amqp"}
FIRST_NUMBER = 4000100
PASSWORD = "bench"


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
    return ["sh", os.path.join(ROOT, "components", "relay", "rabbitmq.sh"), root], environment


def certificate(folder):
    """What the stack writes on hosts, with which forwarders encrypt the direct path."""
    names = ["-subj", "/CN=p2p-relay", "-addext", "subjectAltName=DNS:p2p-relay"]
    key, found = os.path.join(folder, "key.pem"), os.path.join(folder, "certificate.pem")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", *names, "-keyout", key, "-out", found], check=True, stderr=subprocess.DEVNULL)
    with open(found) as one, open(key) as other:
        return one.read() + other.read()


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


def start_forwarder(name, paths, folder, base, python):
    """All of them have the same daemon, at port `base`, and ports of their own behind it."""
    entries, index = {}, number_of(name)
    for node in (ASKER, RELAY, *(PATHS[path] for path in paths)):
        kind = next((path for path in paths if PATHS[path] == node and path in SCHEMES), None)
        relay = "broker:" + kind if kind else RELAY if node == PATHS["own relay"] else None
        path = {"relay": [relay]} if relay else {"direct": "127.0.0.1:%d" % (base + 10 + number_of(node))}
        # They share this machine's addresses, so each finds the others at a port of its own.
        entries[node] = {"number": FIRST_NUMBER + number_of(node), "port": base + 30 + index, "watch": True, **path}
    own = {
        "node": name, "daemonPort": base, "inboundHost": "127.0.0.1", "inboundPort": base + 10 + index,
        "adminPort": base + 20 + index, "secretFile": os.path.join(folder, "secret"), "brokersFile": os.path.join(folder, "brokers"),
    }
    fleet = {"nodes": entries, "brokers": {"broker:" + path: path for path in paths if path in SCHEMES}}
    argv = [python, "-IB", os.path.join(ROOT, "payload", "forwarder")]
    argv += ["--settings", write(os.path.join(folder, name + ".json"), json.dumps(own))]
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


def measure(addresses, options):
    """In turns, so that a busy moment of the machine meets all of them."""
    size = (options.mebibytes << 20) // options.rounds
    found = {path: {"latency": [], "download": [], "upload": []} for path in addresses}
    for _ in range(options.rounds):
        for path, address in addresses.items():
            found[path]["latency"] += latency(address, options.seconds / options.rounds)
            found[path]["download"].append(download(address, size))
            found[path]["upload"].append(upload(address, size))
    for one in found.values():
        one["latency"].sort()
    return {
        path: {
            "medianMilliseconds": round(statistics.median(one["latency"]), 2),
            "p99Milliseconds": round(one["latency"][int(len(one["latency"]) * 0.99)], 2),
            "downloadMiBs": round(statistics.median(one["download"])),
            "uploadMiBs": round(statistics.median(one["upload"])),
        }
        for path, one in found.items()
    }


def main():
    cache = os.environ.get("FLEET_CACHE", os.path.expanduser("~/.cache/p2p-fleet"))
    unpacked = sorted(glob.glob(os.path.join(cache, "brokers-????????????", "root")), key=lambda root: os.path.getmtime(os.path.dirname(root)))
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seconds", type=float, default=9, help="of small requests, for each path")
    parser.add_argument("--mebibytes", type=int, default=768, help="of bodies in each direction, for each path")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--port", type=int, default=23200, help="first of a range of 70")
    parser.add_argument("--brokers", default=unpacked[-1] if unpacked else None, help="folder with the unpacked packages")
    parser.add_argument("--python", default=sys.executable)
    parser.add_argument("--plain", action="store_true", help="nothing is encrypted, as with forwarders of older releases")
    options = parser.parse_args()
    base = options.port
    paths = [path for path in PATHS if path not in SCHEMES or options.brokers]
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
            write(os.path.join(folder, "secret"), "a secret of the bench, for loopback\n")
            if not options.plain:
                write(os.path.join(folder, "secret.pem"), certificate(folder))
            write(os.path.join(folder, "brokers"), json.dumps(urls))
            for name in (ASKER, RELAY, *(PATHS[path] for path in paths)):
                running[name] = start_forwarder(name, paths, folder, base, options.python)
            addresses = {path: (loopback(PATHS[path]), base + 30 + number_of(ASKER)) for path in paths}
            for address in addresses.values():
                wait_for(address)
            print(json.dumps({"paths": measure(addresses, options), "python": sys.version.split()[0]}, indent=1))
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
