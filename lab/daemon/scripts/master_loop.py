"""STAND-IN for the training loop, which runs on the leader beside the daemon.

It exports games, queues training and promotes every candidate. It has the real loop's ports
and its habit of replacing the daemon. See README.md.
"""

from __future__ import annotations

import argparse
import json
import logging
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from scripts.loop.files import MODELS, export_games, promote
from scripts.loop.own_node import OwnNode
from scripts.loop.recovery import watch_daemon
from scripts.p2p import environment, knobs
from scripts.p2p.settings import AI_SERVICE

LOG = logging.getLogger("loop")


class OpenPage(BaseHTTPRequestHandler):
    """Lists the models to anybody, where the real loop serves them."""

    def do_GET(self) -> None:
        """Answers every path alike."""
        models = sorted(file.name for file in MODELS.glob("*.pth"))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"stand_in": True, "models": models}).encode())


def queue_training(node: OwnNode, config: str) -> bool:
    """Returns whether the daemon has accepted the job."""
    board, _, players = config.rpartition("_")
    job: dict[str, object] = {"board_type": board, "num_players": int(players.rstrip("p"))}
    if knobs.text("LOOP_TARGET_NODE"):
        job["target_node"] = knobs.text("LOOP_TARGET_NODE")
    answer = node.ask("/work/add", {"work_type": "training", "config": job})
    if answer is not None:
        LOG.info("queued training for %s: %s", config, answer["work_id"])
    return answer is not None


def main() -> None:
    """Runs until it is killed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--configs", default="square8_2p", help="comma list, such as hex8_2p")
    configs = parser.parse_args().configs.split(",")
    logging.basicConfig(level=logging.INFO, format="%(asctime)s %(message)s", stream=sys.stdout)
    environment.load_env_file(AI_SERVICE / ".env.local")
    for port in knobs.text("LOOP_PORTS").split(","):
        server = ThreadingHTTPServer(("0.0.0.0", int(port)), OpenPage)
        threading.Thread(target=server.serve_forever, daemon=True).start()
    node = OwnNode()
    threading.Thread(target=watch_daemon, args=[node], daemon=True).start()
    untrained: set[str] = set()
    while True:
        for config in configs:
            if export_games(config):
                untrained.add(config)
            if config in untrained and queue_training(node, config):
                untrained.remove(config)
            promote(config)
        time.sleep(knobs.seconds("LOOP_SECONDS"))


if __name__ == "__main__":
    main()
