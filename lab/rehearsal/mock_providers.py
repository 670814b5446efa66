"""Mocks of the providers' commands and APIs. They note each call, and rent nothing.

Usage: mock_providers.py serve | mock_providers.py COMMAND [ARGUMENT...]
"""

from __future__ import annotations

import json
import ssl
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from rehearsal_notes import FOLDER, note

# providers.ts gives the hosts this key, and sends the providers' names to this address.
KEY = "invented-rehearsal-key"
ADDRESS = ("127.0.0.2", 443)
# The stand-in dials only this address, without TLS.
PLAIN_ADDRESS = ("127.0.0.1", 8089)
# A program goes on to rent only if something is on offer.
COMMAND_ANSWERS: dict[str, object] = {
    "search offers": [{"id": 101, "dph_total": 2.1}],
    "create instance": {"success": True, "new_contract": 9001},
}
ON_OFFER = {"regions_with_capacity_available": [{"name": "lab-1"}]}
TYPES = ("gpu_1x_gh200", "gpu_1x_h100_pcie", "gpu_1x_a100", "gpu_1x_a10")


class Api(BaseHTTPRequestHandler):
    """Answers for every provider, and refuses any other key than the invented one."""

    def do_GET(self) -> None:
        """Notes a request that has the key. Without it, the real API would do nothing."""
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode(errors="replace")
        has_key = KEY in f"{self.headers}{self.path}"
        if has_key:
            request = f"{self.command} {self.headers['Host']}{self.path.partition('?')[0]}"
            note("provider", text=f"{request} {' '.join(body.split())[:80]}".strip())
        data = dict.fromkeys(TYPES, ON_OFFER) if self.path.endswith("-types") else {}
        refusal = {"error": {"message": "The API key is invalid."}}
        answer: object = {"data": data} if has_key else refusal
        self.send_response(200 if has_key else 401)
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())

    do_POST = do_PUT = do_DELETE = do_GET


def serve() -> None:
    """Serves until it is killed."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(FOLDER / "api.crt", FOLDER / "api.key")
    server = ThreadingHTTPServer(ADDRESS, Api)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=ThreadingHTTPServer(PLAIN_ADDRESS, Api).serve_forever).start()
    server.serve_forever()


def run_command(words: list[str]) -> None:
    """The mock of `aws` has no bucket, so it fails as the real one would."""
    note("provider", text=" ".join(words))
    if words[0] == "aws" and {"s3", "s3api"} & set(words):
        sys.exit("The bucket does not exist.")
    print(json.dumps(COMMAND_ANSWERS.get(" ".join(words[1:3]), [])))


if __name__ == "__main__":
    if sys.argv[1:] == ["serve"]:
        serve()
    else:
        run_command(sys.argv[1:])
