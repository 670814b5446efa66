"""What each role may ask, and how the list's identities are read. Run by units.test.ts."""

import json
import pathlib
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "payload"))

from forwarder.auth import roles
from forwarder.auth.admission import Certificate, Member, admit
from forwarder.config import settings
from forwarder.config.values import Mistake
from forwarder.jobs.worker_answers import without_commands


def allowed(line):
    method, target = line.encode().split(b" ")
    return [role for role in ("voter", "worker", "guest") if roles.allows(role, method, target)]


class Roles(unittest.TestCase):
    def expect(self, wanted, *lines):
        for line in lines:
            self.assertEqual(allowed(line), wanted, line)

    def test_let_everybody_be_a_member(self):
        self.expect(
            ["voter", "worker", "guest"],
            *("GET /health", "HEAD /health", "GET /%68ealth", "GET /relay/peers?a=/../b"),
            *("POST /heartbeat", "POST /gossip", "GET /.p2p/ping", "GET /.p2p/nodes"),
        )

    def test_keep_work_and_data_from_guests(self):
        self.expect(
            ["voter", "worker"],
            *("GET /work/claim?node_id=a", "POST /work/complete", "GET /sync/file?path=a"),
            *("GET /files/models/a/b%20c.pth", "PUT /.p2p/transfers/0", "GET /.p2p/metrics"),
            *("GET /work/history?status=completed", "GET /work/metrics"),
        )

    def test_leave_orders_to_voters(self):
        self.expect(
            ["voter"],
            *("POST /start_job", "POST /work/add", "POST /relay/enqueue", "POST /git/update"),
            *("POST /coordinator", "POST /election/lease", "POST /files/upload", "POST /sync/pull"),
            *("GET /admin/purge_stale", "GET /.p2p/forward/a/health", "GET /a_future_route"),
            *("POST /health", "get /health", "GET /Health", "GET /health/", "GET /healthy"),
        )

    def test_refuse_paths_that_can_be_read_in_two_ways(self):
        for target in (
            *("/files/data/../../admin/purge_stale", "/files/data/%2e%2E/x", "/files/data/.."),
            *("/files/data/..%2fx", "/files/data/%252e%252e/x", "/files/data/..\\x"),
            *("/files/data/./x", "/files/data//x", "//health", "/api/jobs/x/../../../health"),
            *("/files%2Fdata/x", "/files/data/x%00", "/files/data/x#y", "/files/data/..;/x"),
            *("http://a/health", "*", "/health%3F", "/files/data/%zz"),
        ):
            self.expect(["voter"], "GET " + target)

    def test_give_an_unknown_role_nothing(self):
        self.assertFalse(roles.allows("admin", b"GET", b"/health"))


class Refusals(unittest.TestCase):
    def test_of_one_node_do_not_crowd_out_the_others(self):
        refusals = roles.Refusals()
        refusals.add("honest", "worker", b"GET", b"/new")
        for number in range(1000):
            refusals.add("noisy", "worker", b"GET", b"/%d" % number + b"x" * 500)
        report = refusals.report()
        self.assertEqual((report[0]["path"], report[0]["count"]), ("*", 992))
        self.assertIn("honest", [one["node"] for one in report])
        self.assertLess(len(json.dumps(report)), 2500)
        for number in range(1000):
            refusals.add(f"guest{number}", "guest", b"GET", b"/new")
        self.assertEqual((len(refusals.report()), refusals.total), (roles.MAX_KINDS, 2001))


class RelayCommands(unittest.TestCase):
    def test_are_dropped_however_they_are_written(self):
        text = '{"commands": [], "comm\\u0061nds": [{"type": "cleanup"}], "success": true}'
        for body in (text.encode(), text.encode("utf-16")):
            self.assertEqual(without_commands(body), (b'{"commands": [], "success": true}', True))
        for body in (b"", b"[]", b"\x1f\x8b", b"[" * 100_000):
            self.assertRaises(ValueError, without_commands, body)


def parse(head=(), **nodes):
    own = {"node": "a", "inboundPort": 1, "adminPort": 2}
    own["identity"] = {"file": "/identity", "roots": "/roots"}
    entries = {name: {"number": ord(name), **more} for name, more in {"a": {}, **nodes}.items()}
    fleet = {**dict(head), "nodes": entries}
    return settings.parse(json.dumps(own).encode(), json.dumps(fleet).encode())


class TheList(unittest.TestCase):
    def test_admits_the_current_and_the_former_fingerprint(self):
        listed = parse(b={"fingerprint": "1" * 64, "fingerprints": ["2" * 64]})
        found = [admit(Certificate(digit * 64, {}), listed) for digit in "123"]
        self.assertEqual(found, [Member("b", ord("b"), "worker")] * 2 + [None])

    def test_is_refused_if_an_identity_cannot_be_read(self):
        for entry in (
            *({"fingerprint": "AB" * 32}, {"fingerprint": 1}, {"fingerprints": "1" * 64}),
            *({"role": "leader"}, {"fingerprint": "2" * 64, "role": None}),
            {"fingerprint": "1" * 64},
        ):
            with self.assertRaises(Mistake, msg=entry):
                parse(b=entry, c={"fingerprint": "1" * 64})
        self.assertRaises(Mistake, parse, head={"serial": "2"})
