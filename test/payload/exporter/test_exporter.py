"""The exporter's decisions: run by exporter.test.ts, or `python3 -m unittest discover`."""
import http.client
import json
import os
import sys
import tempfile
import unittest
from unittest import mock

sys.dont_write_bytecode = True
PAYLOAD = os.path.abspath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "payload"))
sys.path.insert(0, PAYLOAD)

from exporter import daemon_watch, exporter, exposition, monitor_view, own_page, surroundings
from exporter.daemon_watch import DaemonWatch
from exporter.running import Running
from exporter.trouble import LONGEST, kind_of, steady

NODE = "h1"
RELEASE = {
    "manager": "systemd", "startScript": None,
    "launch": {"argv": ["python", "x.py", "--node-id", NODE, "--host", "0.0.0.0", "--port", "8770"], "workingDirectory": "/", "environment": {"RINGRIFT_P2P_VOTERS": "h1,h2,h3"}},
}


def fact(state="running", pid=100, restarts=0, started=1000.0, detail="active (running)"):
    return {"state": state, "pid": pid, "restarts": restarts, "startedAt": started, "detail": detail}


class Service:
    """Returns the given states of a service, one after the other."""

    def __init__(self, *facts, starts=(), tail=""):
        self.facts, self.asked, self.pids, self.text = list(facts), 0, list(starts), tail

    def fact(self):
        self.asked += 1
        return self.facts.pop(0) if len(self.facts) > 1 else self.facts[0]

    def starts(self):
        return self.pids

    def last_exit(self):
        return self.text, None

    def owns(self, pid):
        return True


def alive(**processes):
    """(parent, start) of the running processes, by `p<pid>`."""
    return mock.patch("exporter.running.stat_of", lambda pid: (1, processes.get("p%d" % pid)))


class Texts(unittest.TestCase):
    def test_stay_the_same_while_the_reason_does(self):
        told = "OSError: [Errno 98] bind on address ('0.0.0.0', 8770) at 0x7f3a2b, 2026-12-19 18:00:01,123 pid 4711 /home/u/ai-service/scripts/p2p.py line 1234"
        self.assertEqual(steady(told), steady(told.replace("0x7f3a2b", "0x1111").replace("1234", "99").replace("19 18:00", "20 07:11").replace("4711", "12").replace("/home/u", "/root")))
        self.assertEqual(steady("ModuleNotFoundError: No module named 'psutil'"), "ModuleNotFoundError: No module named 'psutil'")

    def test_are_short_and_mention_nobody(self):
        self.assertEqual(steady("\x1b[1;31mRuntimeError\x1b[0m: out of memory"), "RuntimeError: out of memory")
        self.assertEqual(len(steady("word " * 100)), LONGEST)
        self.assertEqual(steady("<!channel> @here\n token=" + "a1" * 20), "!channel here ~")

    def test_have_no_link_and_no_password(self):
        self.assertEqual(steady("[fix](https://me:pw@a.example) `x` www.a.example"), "[fix] (https: //a.example) x www .a.example")

    def test_have_a_kind(self):
        kinds = {"ModuleNotFoundError: No module named 'yaml'": "missing-module", "OSError: [Errno 98] Address already in use": "port-taken", "KeyError: 1": "crashed"}
        self.assertEqual({text: kind_of(text) for text in kinds}, kinds)


class Starts(unittest.TestCase):
    def test_are_not_counted_while_the_process_lives(self):
        service = Service(fact())
        running = Running(service)
        with alive(p100=1000.0):
            for _ in range(5):
                self.assertEqual(running.look()["pid"], 100)
        self.assertEqual((service.asked, running.starts), (1, 0))

    def test_are_those_that_systemd_counted(self):
        running = Running(Service(fact(), fact("restarting", None, 4), fact("running", 105, 5)))
        with alive(p100=1.0):
            self.assertEqual([running.look() and running.starts for _ in range(3)], [0, 4, 5])

    def test_by_hand_are_counted_too(self):
        running = Running(Service(fact(restarts=3), fact(pid=101, restarts=0)))
        with alive():
            self.assertEqual([running.look() and running.starts for _ in range(3)], [0, 1, 1])

    def test_of_supervisord_are_read_from_its_log(self):
        service = Service(fact("restarting", None), starts=[1, 2, 3])
        running = Running(service)
        running.look()
        service.pids = [1, 2, 3, 4, 5]
        running.look()
        running.look()
        self.assertEqual(running.starts, 2)


class TheDaemon(unittest.TestCase):
    def look(self, service, said=None, holders=(), now=2000.0, release=RELEASE):
        said = dict({"status": 0, "nodeId": None, "role": None, "leaderId": None, "activePeers": None, "error": "timed out"}, **(said or {}))
        patches = [
            mock.patch.object(daemon_watch, "release", lambda: release), mock.patch.object(daemon_watch.services, "of", lambda *key: service),
            mock.patch.object(daemon_watch.health, "health_fact", lambda address, port, answers: self.assertEqual((address, port), ("127.0.0.1", 8770)) or said),
            mock.patch.object(daemon_watch.health, "foreign_holders", lambda *of: list(holders)),
            mock.patch.object(daemon_watch.ports, "name_of", lambda pid: "old.service, pid %d (python3 old.py)" % pid),
            mock.patch.object(daemon_watch.time, "time", lambda: now),
        ]
        for patch in patches:
            patch.start()
        try:
            samples = DaemonWatch().look()
        finally:
            mock.patch.stopall()
        return {name[len("p2p_daemon_"):]: labels or value for name, labels, value in samples}

    def test_is_healthy(self):
        seen = self.look(Service(fact()), {"status": 200, "nodeId": NODE, "role": "leader", "leaderId": NODE, "activePeers": 4})
        self.assertEqual(seen, {"state": {"state": "HEALTHY"}, "running": True, "answers": True, "start_time_seconds": 1000.0, "starts_total": 0, "peers": 4, "is_leader": True, "knows_leader": True})

    def why(self, *args, **options):
        seen = self.look(*args, **options)
        self.assertFalse(seen["answers"])
        return seen["error_info"]["kind"], seen["error_info"]["error"]

    def test_is_reported_with_the_reason_when_it_is_not_healthy(self):
        traceback = "Traceback\nModuleNotFoundError: No module named 'psutil'\n"
        self.assertEqual(self.why(Service(fact("restarting", None), tail=traceback)), ("missing-module", "ModuleNotFoundError: No module named 'psutil'"))
        self.assertEqual(self.why(Service(fact("stopped", None, detail="inactive (dead)"))), ("not-running", "inactive (dead)"))
        self.assertEqual(self.why(Service(fact(), tail=traceback)), ("no-answer", "timed out"))
        self.assertEqual(self.why(Service(fact()), {"status": 200, "nodeId": "h9", "error": None}), ("no-answer", "answers 200 as h9"))
        self.assertEqual(self.why(Service(fact(), tail=traceback), {"error": "[Errno 111] Connection refused"}, now=1010.0), ("starting", "has just been started"))
        self.assertEqual(self.why(Service(fact()), holders=[1234]), ("port-taken", "port 8770 is held by old.service, pid ~ (python3 old.py)"))
        self.assertEqual(self.why(Service(None)), ("not-running", "the service is not installed"))

    def test_was_never_installed(self):
        self.assertEqual(self.why(Service(None), release=None), ("not-installed", "the service is not installed"))


class Rounds(unittest.TestCase):
    def test_ask_a_service_again_only_until_it_is_ready(self):
        answers = [[("p2p_service_ready", {}, is_ready)] for is_ready in (False, True, False)]
        with mock.patch.object(surroundings.SupportWatch, "look", side_effect=answers):
            watch = exporter.Exporter()
            watch.jobs = [job for job in watch.jobs if job[2] == watch.support.look]
            self.assertEqual([watch.look()[0][2] for _ in range(3)], [False, True, True])


class TheText(unittest.TestCase):
    def test_has_the_format_of_Prometheus(self):
        text = exposition.render([("p2p_disk_free_bytes", {"path": '/a"\\\n'}, 5), ("p2p_daemon_starts_total", {}, 2), ("p2p_daemon_peers", {}, None)])
        self.assertEqual(
            [line for line in text.splitlines() if not line.startswith("# HELP")],
            ["# TYPE p2p_daemon_starts_total counter", "p2p_daemon_starts_total 2", "# TYPE p2p_disk_free_bytes gauge", 'p2p_disk_free_bytes{path="/a\\""} 5'],
        )

    def test_is_replaced_atomically(self):
        with tempfile.TemporaryDirectory() as folder:
            path = folder + "/below/metrics"
            exposition.publish("one", path)
            exposition.publish("two", path)
            with open(path) as stream:
                self.assertEqual((stream.read(), os.listdir(folder + "/below")), ("two", ["metrics"]))


class Checks(unittest.TestCase):
    def test_that_fail_do_not_hide_others(self):
        one = exporter.Exporter()

        def broken():
            raise KeyError("x")

        one.jobs = [[10, 0, broken], [10, 0, lambda: [("p2p_drift", {}, 1)]]]
        with mock.patch.object(exporter.sys, "stderr"):
            self.assertEqual(one.look(), [("p2p_drift", {}, 1)])

    def test_at_a_monitor_use_alertmanager_when_prometheus_does_not_answer(self):
        asked, now, silent = [], [0], [True]

        def ask(port, method, path, body=None):
            asked.append((port, body and body[0]["labels"]["alertname"]))
            return None if port == monitor_view.PROMETHEUS and silent[0] else {"data": {"result": []}}

        with mock.patch.object(monitor_view, "ask", ask), mock.patch.object(monitor_view.time, "monotonic", lambda: now[0]), mock.patch.object(monitor_view.os.path, "isdir", lambda path: True):
            view = monitor_view.MonitorView()
            for now[0] in (10, 60, 70, 80):
                self.assertEqual(view.look(), [])
            silent[0] = False
            view.look()
            view.look()
            told, asks = (monitor_view.ALERTMANAGER, "PrometheusSilent"), (monitor_view.PROMETHEUS, None)
            # One more message after the recovery, and then none.
            self.assertEqual(asked, [asks, asks, asks, told, asks, told, asks, told, asks])
            # A restarted exporter ends what the process before it may have sent.
            asked.clear()
            again = monitor_view.MonitorView()
            again.look()
            again.look()
            self.assertEqual(asked, [asks, told, asks])

    def test_at_a_monitor_report_what_its_prometheus_sees(self):
        found = [monitor_view.sample({"__name__": "p2p:tell_" + name, **labels}, value) for name, labels, value in (("sees", {"node": "h7"}, 0.0), ("well", {}, 1.0))]
        self.assertEqual(found, [("p2p_monitor_sees", {"seen": "h7"}, 0.0), ("p2p_monitor_well", {}, 1.0)])
        self.assertLessEqual({name for name, _, _ in found}, set(exposition.METRICS))


class ItsOwnPage(unittest.TestCase):
    def ask(self, page, path=own_page.PATH):
        link = http.client.HTTPConnection("127.0.0.1", page.server_address[1], timeout=10)
        try:
            link.request("GET", path)
            answer = link.getresponse()
            return answer.status, answer.getheader("Content-Type"), answer.read().decode()
        finally:
            link.close()

    def test_has_the_facts_while_they_are_recent(self):
        with own_page.OwnPage(0, []) as page:
            self.assertIn("p2p_exporter_up 0\n", self.ask(page)[2])
            page.tell("p2p_drift 0\n")
            status, kind, text = self.ask(page)
            self.assertEqual((status, kind), (200, "text/plain; version=0.0.4; charset=utf-8"))
            self.assertRegex(text, r"^p2p_exporter_up 1\np2p_time_seconds \d+\.\d+\np2p_drift 0\n$")
            page.written -= own_page.FRESH
            self.assertNotIn("p2p_drift", self.ask(page)[2])
            self.assertEqual(self.ask(page, "/")[0], 404)
            page.shutdown()

    def test_answers_monitors_only(self):
        with own_page.OwnPage(0, ["192.0.2.1"]) as page:
            asked = [page.verify_request(None, (address, 1)) for address in ("192.0.2.1", "::ffff:192.0.2.1", "127.0.0.1", "192.0.2.2", "::ffff:192.0.2.2")]
            self.assertEqual(asked, [True, True, True, False, False])
            page.monitors.clear()
            with self.assertRaises((OSError, http.client.HTTPException)):
                self.ask(page)
            page.shutdown()

    def test_exists_only_when_configured(self):
        with mock.patch.dict(os.environ, {"OWN_PAGE": ""}):
            self.assertIsNone(own_page.from_environment())


def main():
    """For exporter.test.ts: how many failures would cut off the node in each case."""
    cases = json.load(sys.stdin)
    print(json.dumps([surroundings.cut_off(case["watched"], case["voters"], case["node"]) for case in cases]))


if __name__ == "__main__":
    main()
