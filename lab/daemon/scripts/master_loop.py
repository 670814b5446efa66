"""STAND-IN for the training loop, which runs on the leader beside the daemon.

It exports games, has each candidate evaluated, and promotes it. It has the real loop's ports, and
its habits of replacing the daemon and of renting machines. See README.md.
"""

from __future__ import annotations

import argparse
import asyncio
import json
import logging
import shutil
import sqlite3
import subprocess
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from app.coordination.unified_node_health_daemon import UnifiedNodeHealthDaemon
from scripts.loop.distributor import Distributor
from scripts.loop.files import MODELS, export_games, promote
from scripts.loop.own_node import OwnNode
from scripts.loop.providers import use_providers
from scripts.loop.recovery import watch_daemon
from scripts.p2p import environment, knobs
from scripts.p2p.hosts_file import locate_hosts_file
from scripts.p2p.renting import provider_mock
from scripts.p2p.settings import AI_SERVICE

LOG = logging.getLogger("loop")
DATA_SERVER_PAUSE_SECONDS = 30


class OpenPage(BaseHTTPRequestHandler):
    """Lists the models to anybody, where the real loop takes games and events."""

    def do_GET(self) -> None:
        """Answers every path alike."""
        models = sorted(file.name for file in MODELS.glob("*.pth"))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"stand_in": True, "models": models}).encode())


def keep_data_server(port: str) -> None:
    """Starts the data server with the `python` of PATH, and again whenever it stops."""
    script = AI_SERVICE / "scripts" / "aria2_data_sync.py"
    while shutil.which("python"):
        subprocess.run(["python", script, "serve", "--port", port], check=False)
        time.sleep(DATA_SERVER_PAUSE_SECONDS)


def go_round(distributor: Distributor, config: str) -> None:
    """Does what is due for one configuration."""
    distributor.add_other_work(config)
    if export_games(config):
        distributor.trigger_training(config)
    distributor.evaluate(config)
    promote(config)


def main() -> None:
    """Runs until it is killed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--configs", default="square8_2p", help="comma list, such as hex8_2p")
    configs = parser.parse_args().configs.split(",")
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s", stream=sys.stdout)
    environment.load_env_file(AI_SERVICE / ".env.local")
    data_port, *ports = knobs.text("LOOP_PORTS").split(",")
    for port in ports:
        server = ThreadingHTTPServer(("0.0.0.0", int(port)), OpenPage)
        threading.Thread(target=server.serve_forever, daemon=True).start()
    if data_port:
        threading.Thread(target=keep_data_server, args=[data_port], daemon=True).start()
    node = OwnNode()
    threading.Thread(target=watch_daemon, args=[node], daemon=True).start()
    monitor = UnifiedNodeHealthDaemon(locate_hosts_file(AI_SERVICE))
    threading.Thread(target=asyncio.run, args=[monitor.run()], daemon=True).start()
    if provider_mock():
        threading.Thread(target=use_providers, daemon=True).start()
    distributor = Distributor(node)
    while True:
        for config in configs:
            try:
                go_round(distributor, config)
            except sqlite3.Error as error:
                LOG.warning("the round for %s failed: %s", config, error)
        time.sleep(knobs.seconds("LOOP_SECONDS"))


if __name__ == "__main__":
    main()
