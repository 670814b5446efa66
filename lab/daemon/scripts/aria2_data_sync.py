"""STAND-IN for the data server, which the loop starts. Usage: aria2_data_sync.py serve --port PORT.

Like the real one, it listens on all addresses, asks for no login, lets `..` lead out of a route's
folder, and serves any other path from ai-service.
"""

import socketserver
import sys
from functools import partial
from http.server import SimpleHTTPRequestHandler
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
ROUTES = {"games": "data/games", "models": "models", "training": "data/training"}


class Handler(SimpleHTTPRequestHandler):
    """Serves the routes for data, and the checkout below all other paths."""

    def do_GET(self) -> None:
        """Joins the rest of a route's path to its folder as it is."""
        route, _, rest = self.path[1:].partition("/")
        if self.path == "/health":
            self.answer(b'{"stand_in": true}')
        elif route not in ROUTES:
            super().do_GET()
        elif (file := ROOT / ROUTES[route] / rest).is_file():
            self.answer(file.read_bytes())
        else:
            self.send_error(404)

    def answer(self, body: bytes) -> None:
        """Sends the body with status 200."""
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    address = ("0.0.0.0", int(sys.argv[sys.argv.index("--port") + 1]))
    with socketserver.TCPServer(address, partial(Handler, directory=str(ROOT))) as server:
        server.serve_forever()
