"""What the agent reads and reports in a fleet of 1,000 hosts, and beyond its limits."""

import http.server
import io
import json
import os
import threading
import time
import unittest
from unittest import mock

from private import ROOT

from agent import journal
from agent.daemon import health, stale_keys
from agent.facts import checks, facts, unmanaged, work
from agent.system import files

NAMES = [f"vast-{29_000_000 + index}".ljust(100, "x") for index in range(1000)]
COMMIT = "0123456789" * 4


class Daemon(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        if self.server.tells_length:
            self.send_header("Content-Length", str(len(self.server.body)))
        self.end_headers()
        try:
            self.wfile.write(self.server.body)
        except OSError:
            self.close_connection = True

    def log_message(self, *_):
        pass


def status_with(bytes_per_peer, tells_length):
    peer = {"is_alive": True, "disk_percent": 80, "details": "x" * bytes_per_peer}
    with http.server.HTTPServer(("127.0.0.1", 0), Daemon) as server:
        server.body = json.dumps({"node_id": "h1", "peers": dict.fromkeys(NAMES, peer)}).encode()
        server.tells_length = tells_length
        threading.Thread(target=server.handle_request, daemon=True).start()
        return health.status_fact("127.0.0.1", server.server_port)


def sent(value, *most):
    stream = io.StringIO()
    journal.reply_with(stream, value, *most)
    return json.loads(stream.getvalue())


class ADaemonsStatus(unittest.TestCase):
    def test_is_read_whole(self):
        for tells_length in (True, False):
            status = status_with(2100, tells_length)
            self.assertEqual((status["nodeId"], status["error"]), ("h1", None))
            self.assertEqual((status["alive"], list(status["disks"])), (NAMES, NAMES))

    def test_has_only_the_disks_that_a_probe_asks_for(self):
        for asked, reported in ((None, {}), ([NAMES[7], "down"], {NAMES[7]: 80})):
            found = {"port": []}
            request = {"address": "", "port": 0, **({"disksOf": asked} if asked else {})}
            status = status_with(0, True)
            with mock.patch.multiple(
                health, status_fact=mock.Mock(return_value=status), health_fact=mock.Mock()
            ):
                facts.ask_daemon(found, request)
            self.assertEqual(
                (found["status"]["alive"], found["status"]["disks"]), (NAMES, reported)
            )

    def test_beyond_the_limit_is_an_error_that_names_it(self):
        for tells_length in (True, False):
            error = status_with(17_000, tells_length)["error"]
            self.assertEqual(error, "the answer has more than 16 MiB")


class Facts(unittest.TestCase):
    def setUp(self):
        rows = [{"node": name, "type": "training", "completed": 12} for name in NAMES]
        self.facts = {"source": {"commit": COMMIT}, "status": {"alive": NAMES}, "work": rows}

    def test_arrive_whole(self):
        self.assertEqual(sent(self.facts), self.facts)

    def test_lose_only_as_many_optional_parts_as_they_must_and_name_them(self):
        huge = "x" * (3 << 20)
        self.assertEqual(
            sent({**self.facts, "installed": huge}), {**self.facts, "omitted": ["installed"]}
        )
        reported = sent({**self.facts, "installed": None, "work": huge})
        self.assertEqual((reported["omitted"], reported["status"]["alive"]), (["work"], NAMES))

    def test_that_cannot_fit_are_replaced_by_an_error(self):
        error = "they have more than 2 MiB, and their largest part is `status`"
        self.assertEqual(sent({**self.facts, "status": {"alive": NAMES * 30}}), {"error": error})


class AVerdict(unittest.TestCase):
    def test_keeps_its_identifiers_when_its_prose_is_shortened(self):
        verdict = {"phase": "activate", "node": NAMES[0], "ok": False, "release": "ab" * 32}
        verdict["steps"] = [f"file /etc/ringrift/a-long-name-{index}" for index in range(60)]
        prose = {"error": "e" * 900, "notes": ["n" * 400]}
        reported = sent({**verdict, **prose, "rollback": {"commit": COMMIT}}, 2000)
        self.assertEqual({key: reported[key] for key in verdict}, verdict)
        self.assertEqual(reported["rollback"], {"commit": COMMIT})
        self.assertEqual(reported["error"], "e" * 299 + "…")
        self.assertEqual(reported["notes"], ["n" * 11 + "…"])

    def test_that_would_hang_pulumi_is_replaced_by_an_error(self):
        reported = sent({"phase": "prepare", "ok": True, "steps": NAMES}, 2000)
        self.assertFalse(reported["ok"])
        self.assertIn("more than 60000 bytes", reported["error"])

    def test_keeps_a_late_failure_and_says_that_notes_are_missing(self):
        run = journal.Run("prepare", "h1")
        run.steps = [{"name": "fine", "status": "ok"}] * 90 + [{"name": "late", "status": "failed"}]
        for index in range(50):
            run.note(f"note {index}")
        verdict = run.verdict()
        self.assertEqual([step["name"] for step in verdict["steps"]], ["late"])
        self.assertEqual(len(verdict["notes"]), 40)
        self.assertIn("further steps or notes are only in", verdict["notes"][-1])


class ListsOfNodes(unittest.TestCase):
    def test_have_every_node_that_is_refused_work(self):
        os.makedirs(ROOT + "/refusing/logs")
        now = time.strftime("%Y-%m-%d %H:%M:%S")
        with open(ROOT + "/refusing/logs/p2p_orchestrator.log", "w") as log:
            log.writelines(f"{now} Rejected claim from unknown node: {name}\n" for name in NAMES)
        self.assertEqual(work.refused(ROOT + "/refusing", time.time() - 60), NAMES)

    def test_have_every_node_that_the_inventory_lacks(self):
        with mock.patch.object(files, "text_of", return_value='{"nodes": {}}'):
            with mock.patch.object(unmanaged.tailnet, "ask", return_value={}):
                self.assertEqual([one["name"] for one in unmanaged.find(NAMES)], NAMES)

    def test_have_every_key_that_was_edited(self):
        keys = [f"hosts.{name}.role" for name in NAMES]
        with mock.patch.object(stale_keys, "load", return_value=(dict.fromkeys(keys, "old"), [])):
            self.assertEqual(stale_keys.since(0, dict.fromkeys(keys, "new")), keys)

    def test_have_every_node_that_is_not_scraped_whatever_the_reasons(self):
        targets = [
            {"labels": {"job": "node", "node": name}, "health": "down", "lastError": f"no {at}"}
            for at, name in enumerate(NAMES)
        ]
        problems = checks.scrapes(NAMES, targets)["problems"]
        self.assertEqual([name for one in problems for name in one["peers"]], NAMES)
        self.assertEqual((len(problems), problems[-1]["reason"]), (17, "various reasons"))

    def test_have_one_of_the_forwarders_addresses_for_each_port(self):
        nodes = [(f"127.64.{index >> 8}.{index & 255}", 8770, "") for index in range(1000)]
        others = [("127.0.0.1", 8770, ""), ("127.200.0.1", 8770, ""), ("::", 8779, "")]
        self.assertEqual(
            facts.listening([*nodes, *others]),
            [("::", 8779), ("127.0.0.1", 8770), ("127.200.0.1", 8770), ("127.64.0.0", 8770)],
        )
