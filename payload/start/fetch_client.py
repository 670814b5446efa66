# Runs in a rented machine's boot script, to join a fleet. It downloads the
# join client from a voter, over the tailnet or the voters' shared tunnel URL (the "entry"), and
# runs the client if it has the pinned SHA-256. It retries until a voter admits the machine. The
# arguments are the node's name, the entry, the port, a CA file and the SHA-256. Vast.ai limits the
# script's length, so this file uses comments, which are stripped, instead of docstrings.
from __future__ import annotations

import hashlib
import json
import os
import ssl
import subprocess
import sys
import time
import urllib.error
import urllib.request
from concurrent import futures
from typing import Any

node, entry, port, authority, pin = sys.argv[1:]
# Standard input holds KEY_NAME:KEY:CLOUDFLARE_ACCESS_ID:CLOUDFLARE_ACCESS_SECRET. In a key that
# 0.13.0 printed during a migration, a second KEY_NAME:KEY follows, and that one counts.
fields = sys.stdin.read().strip().split(":")
context = ssl.create_default_context()
if os.path.exists(authority):
    context.load_verify_locations(authority)
    # From Python 3.13 on, the default refuses an authority that plain `openssl req -x509` has made.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
reasons = set()


# Logs each reason once, so that the many refusals by workers do not hide a voter's error.
def report(url: str, reason: str) -> None:
    if reason not in reasons:
        print(url, reason, flush=True)
    reasons.add(reason)


# Returns the URLs to try, in groups: tagged voters, the entry, untagged devices, and all others. A
# voter that was added to the tailnet by hand may have any tags, or none. Trying any device is safe,
# because the client sends the key only to an authenticated voter.
def voters() -> list[list[str]]:
    groups = [[], [entry] if entry else [], [], []]
    try:
        status = subprocess.check_output(["tailscale", "status", "--json"], timeout=9)
        for peer in (json.loads(status).get("Peer") or {}).values():
            tags = peer.get("Tags") or []
            group = groups[0 if "tag:p2p-voters" in tags else 3 if tags else 2]
            if peer.get("Online"):
                group.append(f"http://{peer['TailscaleIPs'][0]}:{port}")
    except Exception as error:
        report("tailnet:", str(error))
    return groups


# Downloads the client, and returns the function that joins the fleet at this URL.
def fetch(url: str) -> Any:
    headers = {"User-Agent": "p2p-fleet"}
    proxies = urllib.request.getproxies() if url == entry else {"http": "http://localhost:1055"}
    if url == entry and any(fields[2:4]):
        headers.update({"CF-Access-Client-Id": fields[2], "CF-Access-Client-Secret": fields[3]})
    opener = urllib.request.build_opener(
        urllib.request.ProxyHandler(proxies), urllib.request.HTTPSHandler(context=context)
    )
    request = urllib.request.Request(f"{url}/.p2p/join/{pin}", headers=headers)
    try:
        text = opener.open(request, timeout=20).read(1 << 20)
    except urllib.error.HTTPError as error:
        # Include the response body, which gives the reason for the refusal.
        raise ValueError(f"{error} {error.read(300)!r}") from None
    if hashlib.sha256(text).hexdigest() != pin:
        raise ValueError("this is not the pinned join client")
    client: dict[str, Any] = {}
    exec(text, client)
    key = ":".join(fields[4:] or fields[:2])
    return lambda: client["join"](url, proxies, context, headers, key, node)


# A group is tried in parallel, because requests that the tailnet's policy blocks must time out.
pool = futures.ThreadPoolExecutor(64)
while True:
    groups = voters()
    for group in groups:
        urls = {pool.submit(fetch, url): url for url in group}
        for request in futures.as_completed(urls):
            try:
                request.result()()
                sys.exit()
            except Exception as error:
                report(urls[request], str(error))
    count = sum(map(len, groups))
    report(
        "no voter admits this machine yet:",
        f"{count} peers online; see the tailnet's policy and /var/log/p2p-start.log",
    )
    # Pause long enough to average at most two requests a second.
    time.sleep(5 + count / 2)
