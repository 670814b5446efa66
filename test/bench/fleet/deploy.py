"""What `pulumi up` makes of a host, as people who know pyinfra write it."""
from pyinfra import host
from pyinfra.operations import files, server, systemd

server.shell(
    name="venv",
    commands=[
        "[ -x /opt/ringrift-p2p/venv/bin/python ] || python3 -m venv --system-site-packages --without-pip /opt/ringrift-p2p/venv",
        "/opt/ringrift-p2p/venv/bin/python -c 'import aiohttp, psutil, pydantic, yaml'",
    ],
)
changes = [
    files.put(name=path, src=host.data.contents + path, dest=path, mode=mode, create_remote_dir=True)
    for path, mode in host.data.files.items()
]
changes.append(files.link(name="release", path="/opt/ringrift-p2p/current", target=host.data.release))
server.shell(name="firewall", commands=["nft list table inet ringrift_p2p >/dev/null 2>&1 || /opt/ringrift-p2p/firewall/apply now"])
for name in "forwarder", "copier":
    systemd.service(name=name, service="ringrift-p2p-" + name, running=True, enabled=True)


def has_changed() -> bool:
    return any(change.did_change() for change in changes)


def health(pause: float) -> str:
    return "for n in $(seq %d); do curl -s -o /dev/null http://127.0.0.1:8770/health && exit 0; sleep %s; done; exit 1" % (120 / pause, pause)


if host.data.waves:
    # Few hosts wait at a time, so they can ask often.
    restart = ["systemctl restart ringrift-p2p-node && " + health(0.2)]
    for wave, at_once in ("canary", 1), ("voter", 1), ("worker", 8):
        server.shell(name=wave, commands=restart if host.data.wave == wave else [], _parallel=at_once, _if=has_changed)
else:
    # Starts one that is down and restarts one that runs, so that no daemon starts twice.
    systemd.service(name="changed service", service="ringrift-p2p-node", running=True, restarted=True, enabled=True, daemon_reload=True, _if=has_changed)
systemd.service(name="service", service="ringrift-p2p-node", running=True, enabled=True)
server.shell(name="health", commands=[health(1)])
