"""A new commit with pyinfra: fetch everywhere, then check out and restart in waves."""

from pyinfra import host
from pyinfra.operations import server

GIT = f"git -C {host.data.checkout}"
ANSWERS = "curl -s -o /dev/null http://127.0.0.1:8770/health"
SWITCH = [
    f"{GIT} checkout -q --detach {host.data.commit}",
    "systemctl restart ringrift-p2p-node",
    f"for n in $(seq 600); do {ANSWERS} && exit 0; sleep 0.2; done; exit 1",
]

server.shell(name="fetch", commands=[f"{GIT} fetch -q {host.data.repository} {host.data.commit}"])
WAVES = ("canary", 1), ("voter", 1), ("leader", 1), ("worker", 8)
for wave, at_once in WAVES:
    commands = [" && ".join(SWITCH)] if host.data.wave == wave else []
    server.shell(name=wave, commands=commands, _parallel=at_once)
