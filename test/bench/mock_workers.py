"""Plays the workers of leader.ts: each has its own certificate, and two paths to the leader.

python3 mock_workers.py FOLDER   (Python 3.11 or newer, in the lab's network)

FOLDER has fleet.json, and NAME.pem for each worker. The counts in FOLDER/counts.json are updated
every second.
"""

import asyncio
import collections
import json
import pathlib
import random
import re
import resource
import ssl
import sys
import time

FOLDER = pathlib.Path(sys.argv[1])
FLEET = json.loads((FOLDER / "fleet.json").read_text())
PORT = FLEET["port"]
# The intervals of the real daemon's heartbeats and claims, and of a forwarder's pings on each path.
HEARTBEAT_SECONDS, CLAIM_SECONDS, PING_SECONDS = 15, 10, (5, 10)
# With this, the stand-in's /status has about 2,100 bytes for each peer, like the real daemon's.
PADDING = "x" * 450
LOST = (OSError, EOFError, ValueError)
counts: "collections.Counter[str]" = collections.Counter()


async def read_message(reader):
    head = await reader.readuntil(b"\r\n\r\n")
    length = re.search(rb"(?i)\ncontent-length: *(\d+)", head)
    return head.split()[1].decode(), await reader.readexactly(int(length[1]) if length else 0)


def context_of(name, protocol):
    context = ssl.SSLContext(protocol)
    context.check_hostname, context.verify_mode = False, ssl.CERT_REQUIRED
    context.load_verify_locations(FOLDER / "root.pem")
    context.load_cert_chain(FOLDER / f"{name}.pem")
    return context


class Path:
    """Keeps one connection to the leader."""

    def __init__(self, source, target, context):
        self.source, self.target, self.context = source, target, context
        self.streams, self.lock = None, asyncio.Lock()

    async def connect(self):
        reader, writer = await asyncio.open_connection(
            self.target, PORT, local_addr=(self.source, 0)
        )
        writer.write(b"GET /.p2p/mtls HTTP/1.1\r\nUpgrade: p2p-tls\r\n\r\n")
        await read_message(reader)
        await writer.start_tls(self.context)
        await read_message(reader)
        counts["handshakes to the leader"] += 1
        return reader, writer

    async def ask(self, line, body=None):
        """Returns the JSON of a successful answer, and otherwise nothing."""
        data = b"" if body is None else json.dumps(body).encode()
        head = f"{line} HTTP/1.1\r\nHost: leader\r\nContent-Length: {len(data)}\r\n\r\n"
        async with self.lock:
            try:
                self.streams = self.streams or await self.connect()
                self.streams[1].write(head.encode() + data)
                status, answer = await read_message(self.streams[0])
            except LOST:
                self.streams, status = None, "lost"
        counts["answered" if status == "200" else "failed"] += 1
        return json.loads(answer) if status == "200" else {}


class Worker:
    def __init__(self, name, addresses):
        self.name, self.has_job = name, False
        self.server = context_of(name, ssl.PROTOCOL_TLS_SERVER)
        client = context_of(name, ssl.PROTOCOL_TLS_CLIENT)
        self.paths = [Path(*ends, client) for ends in zip(addresses, FLEET["leader"])]
        self.entry = {"node_id": name, "host": addresses[0], "port": 8770, "has_gpu": True}
        self.entry.update(disk_percent=80.0, capabilities=[PADDING])

    async def heartbeat(self):
        await self.paths[0].ask("POST /heartbeat", self.entry)

    async def claim(self):
        """A worker keeps its first job. It goes on claiming, as idle ones do, for another type."""
        kind = "tournament" if self.has_job else "training"
        answer = await self.paths[0].ask(f"GET /work/claim?node_id={self.name}&capabilities={kind}")
        if answer.get("work"):
            self.has_job = True
            counts["jobs"] += 1

    def loops(self):
        yield repeat(HEARTBEAT_SECONDS, self.heartbeat)
        yield repeat(CLAIM_SECONDS, self.claim)
        for path, seconds in zip(self.paths, PING_SECONDS):
            yield repeat(seconds, path.ask, "GET /.p2p/ping")

    def response(self, target):
        pages = {
            "/.p2p/ping": json.dumps({"node": self.name, "daemon": "up"}),
            "/.p2p/metrics": "p2p_forwarder_ready 1\n",
            "/heartbeat": json.dumps(self.entry),
        }
        body, now = pages.get(target, "{}"), int(time.time() * 1000)
        kind = "text/plain; version=0.0.4" if target == "/.p2p/metrics" else "application/json"
        proof = f"X-P2P-Answer: p2p1 {self.name} 200 - {now} -"
        lines = ["HTTP/1.1 200 OK", proof, f"Content-Type: {kind}", f"Content-Length: {len(body)}"]
        return "\r\n".join([*lines, "", body]).encode()


async def repeat(seconds, action, *arguments):
    await asyncio.sleep(random.uniform(0, seconds))
    while True:
        await asyncio.gather(action(*arguments), asyncio.sleep(seconds))


async def save_counts():
    (FOLDER / "counts.new").write_text(json.dumps(counts))
    (FOLDER / "counts.new").replace(FOLDER / "counts.json")


async def main():
    workers = [Worker(name, addresses) for name, addresses in FLEET["workers"].items()]
    by_address = {path.source: worker for worker in workers for path in worker.paths}

    async def serve(reader, writer):
        worker = by_address[writer.get_extra_info("sockname")[0]]
        try:
            await read_message(reader)
            writer.write(b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: p2p-tls\r\n\r\n")
            await writer.start_tls(worker.server)
            writer.write(b"HTTP/1.1 204 No Content\r\n\r\n")
            counts["handshakes from the leader"] += 1
            while True:
                writer.write(worker.response((await read_message(reader))[0]))
        except LOST:
            writer.close()

    await asyncio.start_server(serve, list(by_address), PORT)
    await asyncio.gather(repeat(1, save_counts), *(one for w in workers for one in w.loops()))


if __name__ == "__main__":
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(hard, 65536), hard))
    asyncio.run(main())
