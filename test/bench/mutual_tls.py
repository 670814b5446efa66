"""What a forwarder costs that knows many nodes, in one run on loopback. Needs `openssl`.

python3 test/bench/mutual_tls.py [--nodes 500] [--seconds 3] [--python PATH]
"""

import argparse
import contextlib
import http.client
import json
import multiprocessing
import os
import pathlib
import resource
import socket
import statistics
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True

from paths import ROOT, download, identities, latency, serve_origin

FIRST_NUMBER = 3_900_000
ROUNDS = 5


def write_nodes(folder, ports, count, listed):
    """a and b run; the others are only known, and have no path."""
    nodes = {
        f"n{index}": {"fingerprint": f"{index:064x}", "role": "worker"} for index in range(2, count)
    }
    for index, name in enumerate("ab"):
        address = f"127.0.0.1:{ports + index}"
        nodes[name] = {**listed[name], "tailscale": address}
    for index, name in enumerate(sorted(nodes)):
        nodes[name].update(number=FIRST_NUMBER + index)
    # Both forwarders listen on the same addresses, so each has a port of its own for them.
    for index, name in enumerate("ab"):
        entries = {other: {**entry, "port": ports + 4 + index} for other, entry in nodes.items()}
        (folder / f"nodes-{name}.json").write_text(json.dumps({"serial": 1, "nodes": entries}))


def start(stack, options, folder, ports, name):
    """Returns the process and the seconds until it is ready."""
    index = "ab".index(name)
    own = {"node": name, "daemonPort": options.port, "inboundHost": "127.0.0.1"}
    own.update(inboundPort=ports + index, adminPort=ports + 2 + index)
    own.update(identity=identities.identity(folder, name), tailnet="tun")
    (folder / f"{name}.json").write_text(json.dumps(own))
    words = f"--settings {name}.json --nodes nodes-{name}.json --state state-{name}".split()
    began = time.monotonic()
    process = subprocess.Popen(
        [options.python, "-IB", os.path.join(ROOT, "payload", "forwarder"), *words],
        cwd=folder,
        stderr=subprocess.DEVNULL,
    )
    stack.callback(process.wait)
    stack.callback(process.terminate)
    while not is_ready(own["adminPort"]):
        if time.monotonic() - began > 60 or process.poll() is not None:
            raise SystemExit(f"the forwarder {name} did not start")
        time.sleep(0.02)
    return process, time.monotonic() - began


def is_ready(port):
    with contextlib.suppress(OSError), contextlib.closing(
        http.client.HTTPConnection("127.0.0.1", port, timeout=30)
    ) as connection:
        connection.request("GET", "/ready")
        return connection.getresponse().status == 200
    return False


def hold_connections(stack, folder, port, count):
    """As many open connections as a voter has when every node watches it."""
    context = identities.client_context(folder, "a")
    for _ in range(count):
        plain = socket.create_connection(("127.0.0.1", port), 30)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        plain.sendall(b"GET /.p2p/mtls HTTP/1.1\r\nUpgrade: p2p-tls\r\n\r\n")
        plain.recv(4096)
        secure = stack.enter_context(context.wrap_socket(plain))
        secure.recv(4096)
        secure.sendall(b"GET /.p2p/ping HTTP/1.1\r\n\r\n")
        if b" 200 " not in secure.recv(4096):
            raise SystemExit("a ping over mutual TLS was refused")


def peak_megabytes(process):
    status = pathlib.Path(f"/proc/{process.pid}/status").read_text()
    return round(int(status.split("VmHWM:")[1].split()[0]) * 1024 / 1e6, 1)


def processor_seconds(process):
    """Unlike elapsed time, it hardly depends on what else the machine does."""
    fields = pathlib.Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure(stack, options, folder):
    number, ports = FIRST_NUMBER + 1, options.port + 10
    b = (f"127.{64 + (number >> 16)}.{number >> 8 & 255}.{number & 255}", ports + 4)
    write_nodes(folder, ports, options.nodes, identities.issue(folder, "ab"))
    running = [start(stack, options, folder, ports, name) for name in "ba"]
    at_start = processor_seconds(running[-1][0])
    latency(b, 0.2)
    before = sum(processor_seconds(process) for process, _ in running)
    times = latency(b, options.seconds)
    spent = sum(processor_seconds(process) for process, _ in running) - before
    result = {
        "medianMilliseconds": round(statistics.median(times), 3),
        "processorMillisecondsPerRequest": round(1000 * spent / len(times), 3),
        "downloadMiBs": round(statistics.median(download(b, 64 << 20) for _ in range(ROUNDS))),
        "readySeconds": round(max(seconds for _, seconds in running), 2),
        "processorSecondsUntilReady": at_start,
        "peakMB": max(peak_megabytes(process) for process, _ in running),
    }
    hold_connections(stack, folder, ports + 1, options.nodes)
    return {
        **result,
        "peakMBWithAConnectionPerNode": peak_megabytes(running[0][0]),
        "nodes": options.nodes,
        "load": round(os.getloadavg()[0], 1),
    }


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--nodes", type=int, default=500)
    parser.add_argument("--seconds", type=float, default=3)
    parser.add_argument("--port", type=int, default=23200, help="first of a range of 30")
    parser.add_argument("--python", default=sys.executable)
    options = parser.parse_args()
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 65536), hard))
    origin = multiprocessing.Process(target=serve_origin, args=(options.port,), daemon=True)
    origin.start()
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        print(json.dumps(measure(stack, options, pathlib.Path(folder)), indent=1))


if __name__ == "__main__":
    main()
