"""What mutual TLS costs beside signed requests, in one run on loopback. Needs `openssl`.

python3 test/bench/mutual_tls.py [--nodes 500] [--seconds 3] [--python PATH]
"""

import argparse
import contextlib
import hashlib
import http.client
import json
import multiprocessing
import os
import pathlib
import resource
import socket
import ssl
import statistics
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True

from paths import ROOT, download, latency, serve_origin

FIRST_NUMBER = 3_900_000
ROUNDS = 5
ROOT_EXTENSIONS = "basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign"
NODE_EXTENSIONS = (
    "basicConstraints=critical,CA:FALSE\nkeyUsage=critical,digitalSignature\n"
    "extendedKeyUsage=serverAuth,clientAuth\nauthorityKeyIdentifier=keyid"
)


def issue(folder, name):
    """Writes NAME.pem, the key and its certificate, and returns the fingerprint."""

    def openssl(words, text=None):
        command = ["openssl", *words.split()]
        done = subprocess.run(command, cwd=folder, input=text, capture_output=True, check=True)
        return done.stdout

    is_root = name == "root"
    extensions = ROOT_EXTENSIONS if is_root else NODE_EXTENSIONS
    (folder / "extensions").write_text(extensions + "\nsubjectKeyIdentifier=hash\n")
    request = openssl(f"req -new -newkey ed25519 -nodes -keyout {name}.key -subj /CN={name}")
    signer = "-signkey root.key" if is_root else "-CA root.crt -CAkey root.key -CAcreateserial"
    certificate = openssl(f"x509 -req {signer} -extfile extensions", request)
    (folder / f"{name}.crt").write_bytes(certificate)
    write_secret(folder / f"{name}.pem", (folder / f"{name}.key").read_bytes() + certificate)
    return hashlib.sha256(ssl.PEM_cert_to_DER_cert(certificate.decode())).hexdigest()


def write_secret(path, data):
    path.touch(0o600)
    path.write_bytes(data)


def write_nodes(folder, ports, count, fingerprints):
    """a and b run; the others are only known, and have no path."""
    nodes = {
        f"n{index}": {"fingerprint": f"{index:064x}", "role": "worker"} for index in range(2, count)
    }
    for index, name in enumerate("ab"):
        address = f"127.0.0.1:{ports + index}"
        nodes[name] = {"fingerprint": fingerprints[name], "role": "voter", "tailscale": address}
    for index, name in enumerate(sorted(nodes)):
        nodes[name].update(number=FIRST_NUMBER + index)
    # Both forwarders listen on the same addresses, so each has a port of its own for them.
    for index, name in enumerate("ab"):
        listed = {other: {**entry, "port": ports + 4 + index} for other, entry in nodes.items()}
        (folder / f"nodes-{name}.json").write_text(json.dumps({"serial": 1, "nodes": listed}))


def start(stack, options, folder, mode, ports, name):
    """Returns the process and the seconds until it is ready."""
    index = "ab".index(name)
    own = {"node": name, "daemonPort": options.port, "inboundHost": "127.0.0.1"}
    own.update(inboundPort=ports + index, adminPort=ports + 2 + index)
    # The tailnet's path, on which the mode `off` adds no encryption of its own.
    own.update(secretFile=str(folder.parent / "secret"), tailnet="tun")
    files = {"file": str(folder.parent / f"{name}.pem"), "roots": str(folder.parent / "root.crt")}
    own["identity"] = {"mode": mode, **files}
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
            raise SystemExit(f"the forwarder {name} did not start in mode {mode}")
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
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.load_verify_locations(folder / "root.crt")
    context.load_cert_chain(folder / "a.pem")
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
    issue(folder, "root")
    fingerprints = {name: issue(folder, name) for name in "ab"}
    write_secret(folder / "secret", b"a secret of the bench, for loopback\n")
    number = FIRST_NUMBER + 1
    b = f"127.{64 + (number >> 16)}.{number >> 8 & 255}.{number & 255}"
    first_ports = {"off": options.port + 10, "required": options.port + 20}
    running, times, speeds, spent, at_start = {}, {}, {}, {}, {}
    for mode, ports in first_ports.items():
        (folder / mode).mkdir()
        write_nodes(folder / mode, ports, options.nodes, fingerprints)
        running[mode] = [start(stack, options, folder / mode, mode, ports, name) for name in "ba"]
        at_start[mode] = processor_seconds(running[mode][-1][0])
        latency((b, ports + 4), 0.2)
    # In turns, so that a busy moment of the machine meets both.
    for _ in range(ROUNDS):
        for mode, ports in first_ports.items():
            before = sum(processor_seconds(process) for process, _ in running[mode])
            times.setdefault(mode, []).extend(latency((b, ports + 4), options.seconds / ROUNDS))
            after = sum(processor_seconds(process) for process, _ in running[mode])
            spent[mode] = spent.get(mode, 0) + after - before
            speeds.setdefault(mode, []).append(download((b, ports + 4), 64 << 20))
    result = {
        mode: {
            "medianMilliseconds": round(statistics.median(times[mode]), 3),
            "processorMillisecondsPerRequest": round(1000 * spent[mode] / len(times[mode]), 3),
            "downloadMiBs": round(statistics.median(speeds[mode])),
            "readySeconds": round(max(seconds for _, seconds in running[mode]), 2),
            "processorSecondsUntilReady": at_start[mode],
            "peakMB": max(peak_megabytes(process) for process, _ in running[mode]),
        }
        for mode in first_ports
    }
    off, required = result["off"], result["required"]
    hold_connections(stack, folder, first_ports["required"] + 1, options.nodes)
    return {
        **result,
        "addedMilliseconds": round(required["medianMilliseconds"] - off["medianMilliseconds"], 3),
        "readyRatio": round(required["readySeconds"] / off["readySeconds"], 2),
        "peakMBWithAConnectionPerNode": peak_megabytes(running["required"][0][0]),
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
