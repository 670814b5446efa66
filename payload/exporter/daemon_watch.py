"""The daemon's state, by the same rules as `fleet status`: its service, its port, and its answer at /health."""
import time
from agent.daemon import health
from agent.network import ports
from agent.release import release as releases
from agent.services import services
from exporter import daemon_state
from exporter.running import Running
from exporter.trouble import steady


def release():
    """The release that the next start uses; None if there is none."""
    digest = releases.current()
    return releases.load(digest) if digest else None


def option(argv, name, default):
    return argv[argv.index(name) + 1] if name in argv[:-1] else default


class DaemonWatch:
    def __init__(self):
        self.running = None
        self._key = None
        self._own_sockets = None
        # Where the daemon is and what it said, while it answers.
        self.answering = None

    def look(self):
        """Samples: (name, labels, value)."""
        self.answering, bodies = None, {}
        found = release()
        if found is None:
            told = {"kind": "not-installed", "error": "the service is not installed"}
            return [("p2p_daemon_running", {}, 0), ("p2p_daemon_answers", {}, 0), ("p2p_daemon_error_info", told, 1), ("p2p_daemon_state", {"state": "NOT STARTED"}, 1)]
        argv = found["launch"]["argv"]
        node, port = option(argv, "--node-id", ""), int(option(argv, "--port", "8770"))
        address = {"0.0.0.0": "127.0.0.1", "::": "::1"}.get(option(argv, "--host", "0.0.0.0"), option(argv, "--host", ""))
        fact = self._service(found).look() or {"state": "absent", "startedAt": None, "detail": "the service is not installed"}
        runs = fact["state"] == "running"
        said = health.health_fact(address, port, answers=bodies) if runs else None
        answers = daemon_state.is_alive(node, fact, said)
        seen = {"node": node, "port": port, "now": time.time(), "service": fact, "health": said, "foreign": self._foreign(port), "lastError": None}
        if fact["state"] != "absent" and not health.accepts(said):
            seen.update(services.failure(self.running.service, fact))
        state, kind, error = daemon_state.judge(seen)
        samples = [
            ("p2p_daemon_state", {"state": state}, 1),
            ("p2p_daemon_running", {}, runs), ("p2p_daemon_answers", {}, answers),
            ("p2p_daemon_start_time_seconds", {}, fact["startedAt"]), ("p2p_daemon_starts_total", {}, self.running.starts),
        ]
        if answers:
            self.answering = dict(bodies, address=address, port=port, startedAt=fact["startedAt"], folder=found["launch"].get("workingDirectory"))
            leads, leader = said["role"] == "leader", said["leaderId"]
            samples += [("p2p_daemon_peers", {}, said["activePeers"]), ("p2p_daemon_is_leader", {}, leads), ("p2p_daemon_knows_leader", {}, bool(leader))]
        else:
            samples.append(("p2p_daemon_error_info", {"kind": kind, "error": steady(error)}, 1))
        return samples

    def _service(self, found):
        """A release that changes the service manager also changes the service."""
        key = found["manager"], found["startScript"]
        if key != self._key:
            self.running, self._key = Running(services.of(*key)), key
        return self.running

    def _foreign(self, port: int) -> "str | None":
        """Another program on the port. Reading all processes is expensive, so sockets that were ours are not looked up again."""
        sockets = {inode for _, held, inode in ports.listeners() if held == port}
        if sockets == self._own_sockets:
            return None
        foreign = health.foreign_holders(self.running.service, port)
        self._own_sockets = None if foreign else sockets
        return ports.name_of(foreign[0]) if foreign else None
