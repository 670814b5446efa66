"""What probe and exporter read from a leader's queue. work/problemCases.ts has the verdicts."""

import http.server
import json
import sys
import tempfile
import threading
import time
import unittest
from collections import Counter
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True
PAYLOAD = Path(__file__).resolve().parents[3] / "payload"
sys.path.insert(0, str(PAYLOAD))

from agent.facts import job_queue, workload
from exporter import exposition, queue_watch

LATEST = "/work/history?limit=1000"


def job(status, node="", kind="training", age=10, **more):
    field = {"pending": "created_at", "claimed": "claimed_at"}.get(status, "completed_at")
    item = {"work_id": "j1", "work_type": kind, "status": status, "claimed_by": node}
    return {**item, field: time.time() - age, **more}


def pending_of(rows):
    return {row["type"]: row["pending"] for row in rows}


class Leader(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.asked.append(self.path)
        page = self.server.pages.get(self.path)
        body = page if isinstance(page, bytes) else json.dumps(page).encode()
        self.send_response(404 if page is None else 200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


class WithLeader(unittest.TestCase):
    def setUp(self):
        self.server = http.server.HTTPServer(("127.0.0.1", 0), Leader)
        self.server.asked, self.port = [], self.server.server_address[1]
        self.serve()
        threading.Thread(target=self.server.serve_forever, args=(0.01,), daemon=True).start()
        self.addCleanup(self.server.server_close)
        self.addCleanup(self.server.shutdown)

    def serve(self, pending=(), running=(), ended=(), listed=10, unread=()):
        """`unread`: pending jobs that only the queue's file has."""
        waiting = Counter(one["work_type"] for one in pending)
        self.server.pages = {
            "/work/status": {
                "by_status": {"pending": len(pending)},
                "by_type": waiting,
                "pending": pending[:listed],
                "running": running,
            },
            "/work/metrics": {
                "by_work_type": {kind: {"pending": n} for kind, n in waiting.items()}
            },
            LATEST + "&status=pending": {"history": [*unread, *pending][:1000]},
            LATEST: {"history": [*ended, *running, *unread, *pending][:1000]},
            "/status?no_cache=true": {"peers": {"h1": {"host": "127.0.0.1", "port": self.port}}},
        }

    def read(self):
        return job_queue.read("h1", "127.0.0.1", self.port)


class Summary(WithLeader):
    def test_counts_by_type_and_node_with_the_last_error(self):
        ended = [
            job("failed", "v1", error="new"),
            job("failed", "v1", age=50, error="old"),
            job("completed", "v1", age=60, error="of an earlier attempt"),
            job("cancelled", "v1"),
            job("completed", "v2", age=3 * 3600),
        ]
        waiting = [job("pending", kind="selfplay")] * 24 + [job("pending", kind="x", error="again")]
        self.serve(waiting, [job("claimed", "v1")], ended)
        queue = self.read()
        counts = [queue[key] for key in queue_watch.STATES]
        self.assertEqual([counts, queue["lastError"]], [[25, 1, 1, 2], "new"])
        self.assertEqual(
            [(row["type"], row["pending"], row["lastError"]) for row in queue["types"]],
            [("selfplay", 24, None), ("training", 0, "new"), ("x", 1, "again")],
        )
        row = {"node": "v1", "type": "training", "running": 1, "completed": 1, "failed": 2}
        self.assertEqual(queue["nodes"], [{**row, "lastError": "new"}])

    def test_reads_a_status_of_megabytes_that_lists_every_pending_job(self):
        self.serve([job("pending", config="x" * 1000)] * 3000, listed=3000)
        self.assertEqual(self.read()["types"][0]["pending"], 3000)
        self.assertEqual(self.server.asked, ["/work/status", LATEST])

    def test_jobs_that_only_the_file_has_are_counted_apart(self):
        own = [job("pending", kind="selfplay", age=60)] * 240 + [job("pending", age=300)] * 10
        loops = [job("pending", kind=kind, age=5000) for kind in ["selfplay"] * 700 + ["gauntlet"]]
        loops += [job("pending", age=20)]
        for ended, has_metrics in (([], True), ([job("failed")] * 1000, True), ([], False)):
            self.serve(own, [], ended, unread=loops)
            if not has_metrics:
                del self.server.pages["/work/metrics"]
            queue = self.read()
            self.assertEqual(queue["pending"], 250)
            self.assertEqual(pending_of(queue["types"]), {"selfplay": 240, "training": 10})
            unread = {"selfplay": 700, "gauntlet": 1, "training": 1}
            self.assertEqual(pending_of(queue["unread"]), unread)
            self.assertLess(queue["pendingAgeSeconds"], 5000)
            self.assertNotIn(queue["trainingQueuedAgeSeconds"], range(300))

    def test_a_job_that_arrives_between_two_requests_is_not_unread(self):
        self.serve(unread=[job("pending", age=0)])
        self.assertEqual(self.read()["unread"], [])

    def test_the_last_queued_training_and_the_last_completed_evaluation(self):
        ended = [
            job("failed", "v1", "gauntlet"),
            job("completed", "v1", "tournament"),
            job("completed", "v1", "gauntlet", 9000),
            job("completed", "v1", created_at=time.time() - 5000),
        ]
        self.serve([], [job("claimed", "v2", created_at=time.time() - 3000)], ended)
        ages = [self.read()[key] for key in ("trainingQueuedAgeSeconds", "evaluationAgeSeconds")]
        self.assertEqual([age // 1000 for age in ages], [3, 9])

    def test_the_window_is_what_a_full_history_covers(self):
        self.serve(ended=[job("completed", "v1", age=age) for age in range(1500)])
        queue = self.read()
        self.assertEqual(queue["completed"], 1000)
        self.assertLess(queue["windowSeconds"], 1500)

    def test_a_large_fleet_with_long_texts_stays_within_the_limits(self):
        names = [f"{index}-".ljust(99, "n") for index in range(2000)]
        running = [job("claimed", name, name, 99, work_id=name) for name in names]
        ended = [job("failed", name, error="\U0001f4a5" * 999) for name in names[:300]]
        ended += [job("failed", "zz")] * 3 + [job("completed", "v2", age=99)]
        self.serve([], running, ended)
        queue = self.read()
        self.assertLess(len(json.dumps(queue)), 750_000)
        self.assertEqual(queue["nodes"][0]["node"], "zz")
        self.assertEqual(len(queue["nodes"]) + queue["nodesOmitted"], 2302)
        self.assertEqual(len(queue["claims"]) + queue["claimsOmitted"], 2000)
        self.assertLess(len(queue_watch.samples_of(queue)), 10_000)

    def test_a_thousand_nodes_keep_their_rows_and_their_whole_names(self):
        names = [f"vast-{index}".rjust(70, "n") for index in range(1000)]
        kinds = ("training", "selfplay", "gauntlet")
        self.serve([], [job("claimed", name, kind) for name in names for kind in kinds])
        queue = self.read()
        self.assertEqual((len(queue["nodes"]), queue["nodesOmitted"]), (3000, 0))
        self.assertEqual(sorted(one["node"] for one in queue["claims"]), sorted(names))

    def test_a_name_that_no_node_can_have_is_unknown_and_not_shortened(self):
        self.serve([], [job("claimed", "n" * 129)])
        self.assertEqual(self.read()["nodes"][0]["node"], "unknown")

    def test_fields_of_any_type_and_texts_of_workers_do_no_harm(self):
        odd = [None, "7", [], {}, True, -1, float("nan"), 10**400, 'a"}\n']
        fields = ("work_id", "work_type", "claimed_by", "status", "error", "completed_at")
        items = [
            {**job("failed", "v1", claimed_at=1), field: value} for field in fields for value in odd
        ]
        said = job("failed", "v9", age=1, error="<!channel>\nhttps://me:secret@example.com/x")
        self.serve([], [*items, 5], [said, *items])
        lines = exposition.render(queue_watch.samples_of(self.read())).splitlines()
        series = [line.rpartition(" ")[0] for line in lines if not line.startswith("#")]
        self.assertEqual(len(series), len(set(series)))
        self.assertTrue(any("channel" in one for one in series))
        for one in series:
            self.assertRegex(one, r'^p2p_\w+(\{(\w+="([^"<>@\\]|\\")*",?)+\})?$')
            self.assertNotIn("secret", one)

    def test_says_why_it_cannot_be_read(self):
        for path, page, error in [
            (LATEST, None, "/work/history: status 404"),
            (LATEST, {"history": 5}, "the answer has no list `history`"),
            ("/work/status", [], "/work/status: not a mapping"),
            ("/work/status", b"[" * 100_000, "/work/status: "),
            ("/work/status", {"is_leader": False}, "the daemon says that it does not lead"),
        ]:
            self.serve()
            self.server.pages[path] = page
            self.assertIn(error, self.read()["error"])


class WhoAsks(WithLeader):
    def probe(self, said, work):
        with tempfile.TemporaryDirectory() as folder:
            request = {"node": "v1", "address": "127.0.0.1", "port": self.port, "work": work}
            answers = {"health": said, **self.server.pages["/status?no_cache=true"]}
            with mock.patch.object(workload, "process_environment", lambda _: {}):
                return workload.fact({**request, "aiServicePath": folder}, answers, []).get("queue")

    def test_a_probe_asks_its_own_daemon_or_a_leader_that_is_not_probed(self):
        self.assertEqual(self.probe({"role": "leader"}, {})["leader"], "v1")
        self.assertIsNone(self.probe({"leader_id": "h1"}, {}))
        self.assertIsNone(self.probe({"leader_id": "h1"}, {"queueOf": ["h1"]})["error"])
        self.assertIn("no address", self.probe({"leader_id": "h2"}, {"queueOf": ["h2"]})["error"])

    def test_a_monitor_keeps_the_leaders_address_while_it_works(self):
        daemon = {"health": {"leader_id": "h1"}, "address": "127.0.0.1", "port": self.port}
        watch = queue_watch.QueueWatch(mock.Mock(answering=daemon))
        self.assertEqual([watch.look(), self.server.asked], [[], []])
        watch.refresh(daemon)
        del self.server.pages[LATEST]
        watch.refresh(daemon)
        self.assertEqual(self.server.asked.count("/status?no_cache=true"), 1)
        watch.refresh(daemon)
        self.assertEqual(self.server.asked.count("/status?no_cache=true"), 2)


if __name__ == "__main__":
    unittest.main()
