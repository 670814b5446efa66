"""The forwarder's decisions that need no network: run by units.test.ts, or `python3 -m unittest discover`."""
import json
import os
import random
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.abspath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "..", "payload")))

from forwarder import events
from forwarder.config import settings
from forwarder.http.http1 import Chunked, Malformed, read_request, read_response
from forwarder.routing import tailnet_devices
from forwarder.routing.choice import Choice


def changes(found):
    return [(what, path.key, reason) for what, path, reason in found]


def status(*peers, state="Running"):
    """Returns tailscaled's answer for these devices."""
    told = [
        {
            "HostName": host, "DNSName": host + ".tailnet.example.", "Tags": [tag] if tag else None,
            "TailscaleIPs": [address, "fd7a:115c:a1e0::9"] if address else None, "Online": online, "Created": created,
        }
        for host, tag, address, online, created in peers
    ]
    return json.dumps({"BackendState": state, "Peer": {str(index): one for index, one in enumerate(told)} or None}).encode()


class FindingADevice(unittest.TestCase):
    def find(self, *peers):
        return tailnet_devices.place(tailnet_devices.read(status(*peers)), "h1", "tag:nodes")

    def test_matches_name_and_tag(self):
        right = ("H1", "tag:nodes", "100.64.0.1", True, "2026-01-01T00:00:00Z")
        self.assertEqual(self.find(right), "100.64.0.1")
        self.assertIsNone(self.find())
        for wrong in (("h10", "tag:nodes"), ("h1", "tag:others"), ("h1", None)):
            self.assertIsNone(self.find((*wrong, "100.64.0.1", True, "")))
        self.assertIsNone(self.find(("h1", "tag:nodes", None, True, "")))
        self.assertIsNone(self.find(("h1", "tag:nodes", "no address", True, "")))

    def test_prefers_the_one_that_is_online_then_the_newest(self):
        old = ("h1", "tag:nodes", "100.64.0.1", False, "2026-01-01T00:00:00Z")
        new = ("h1", "tag:nodes", "100.64.0.2", False, "2026-02-01T00:00:00Z")
        self.assertEqual(self.find(old, new), "100.64.0.2")
        self.assertEqual(self.find((*old[:3], True, old[4]), new), "100.64.0.1")

    def test_accepts_either_of_its_names(self):
        told = json.loads(status(("renamed", "tag:nodes", "100.64.0.1", True, "")))
        told["Peer"]["0"]["DNSName"] = "h1.tailnet.example."
        self.assertEqual(tailnet_devices.place(tailnet_devices.read(json.dumps(told).encode()), "h1", "tag:nodes"), "100.64.0.1")

    def test_returns_none_when_tailscaled_does_not_answer(self):
        for data in (b"", b"[]", b"7", b"{}", b"\xff", status(state="NeedsLogin"), status(state="Starting")):
            with self.assertRaises(ValueError):
                tailnet_devices.read(data)
        self.assertEqual(tailnet_devices.read(b'{"BackendState": "Running", "Peer": [1]}'), [])
        self.assertEqual(tailnet_devices.read(b'{"BackendState": "Running", "Peer": {"a": 1}}'), [])

    def test_is_only_done_for_nodes_that_the_tailnet_reaches(self):
        own = {"node": "a", "inboundPort": 8779, "adminPort": 8778, "identity": OWN["identity"]}
        device = {"number": 2, "device": "h1", "deviceTag": "tag:nodes", "tailscale": "100.64.0.9"}
        nodes = {"a": {"number": 1}, "b": device, "c": {"number": 3, "methods": ["direct"], "device": "h1", "deviceTag": "tag:nodes"}}
        devices = tailnet_devices.read(status(("h1", "tag:nodes", "100.64.0.1", True, "")))

        def parsed(tailnet, known):
            found = settings.parse(json.dumps({**own, "tailnet": tailnet}).encode(), json.dumps({"nodes": nodes}).encode(), known)
            return found.places, [way.shown for node in found.nodes.values() for way in node.ways]

        self.assertEqual(parsed("tun", devices), ({"b": "100.64.0.1"}, ["100.64.0.1:8779"]))
        self.assertEqual(parsed("userspace", []), ({"b": None}, ["100.64.0.9:8779"]))
        self.assertEqual(parsed("none", devices), ({}, []))
        del device["deviceTag"]
        with self.assertRaisesRegex(settings.Mistake, "nodes.b.deviceTag: None is not a single word"):
            parsed("tun", devices)


class ChoosingAPath(unittest.TestCase):
    def test_leaves_a_path_after_the_configured_number_of_misses(self):
        choice = Choice(["tailscale", "cloudflare"])
        choice.good("tailscale", 0)
        choice.good("cloudflare", 0)
        self.assertEqual(choice.miss("tailscale", 1, "timeout"), [])
        self.assertEqual(choice.good("tailscale", 2), [])
        self.assertEqual(choice.miss("tailscale", 3, "timeout"), [])
        self.assertEqual(
            changes(choice.miss("tailscale", 4, "timeout")),
            [("down", "tailscale", "timeout"), ("active", "cloudflare", "tailscale is down: timeout")],
        )

    def test_returns_after_successful_probes_and_a_quiet_time(self):
        choice = Choice(["tailscale", "cloudflare"], misses=1, returns=2, settle=60)
        choice.good("cloudflare", 0)
        choice.miss("tailscale", 10, "refused")
        self.assertEqual(choice.active.key, "cloudflare")
        self.assertEqual(choice.good("tailscale", 20), [])
        self.assertEqual(changes(choice.good("tailscale", 25)), [("up", "tailscale", "refused")])
        self.assertEqual(choice.good("tailscale", 69), [])
        self.assertEqual(changes(choice.good("tailscale", 70)), [("active", "tailscale", "tailscale is back")])

    def test_uses_the_first_path_that_answers_when_all_were_down(self):
        choice = Choice(["tailscale", "cloudflare"], misses=1)
        choice.miss("tailscale", 0, "refused")
        choice.miss("cloudflare", 0, "530")
        self.assertFalse(choice.reachable())
        self.assertEqual(
            changes(choice.good("tailscale", 5)), [("up", "tailscale", "refused"), ("active", "tailscale", "cloudflare is down: 530")]
        )
        self.assertTrue(choice.reachable())

    def test_counts_one_failure_of_many_concurrent_requests_as_one_miss(self):
        choice = Choice(["direct"], misses=2, gap=0.5)
        choice.good("direct", 0)
        for at in (1.0, 1.1, 1.2, 1.4):
            choice.miss("direct", at, "refused")
        self.assertIsNot(choice.active.up, False)
        self.assertEqual(changes(choice.miss("direct", 1.6, "refused")), [("down", "direct", "refused")])

    def test_ten_flaps_in_a_minute_cause_at_most_one_change(self):
        for seed in range(200):
            dice = random.Random(seed)
            choice, moves, at, phase = Choice(["tailscale", "cloudflare"], gap=0.5), 0, 0.0, dice.uniform(0, 6)
            choice.good("tailscale", 0)
            choice.good("cloudflare", 0)
            while at < 60:
                up = (at + phase) % 6 < dice.choice([2, 3, 4])
                found = choice.good("tailscale", at) if up else choice.miss("tailscale", at, "cut")
                found += choice.good("cloudflare", at)
                moves += sum(what == "active" for what, _, _ in found)
                at += dice.choice([0.3, 1, 4, 5, 6])
            self.assertLessEqual(moves, 1, "seed %d" % seed)

    def test_keeps_its_state_with_new_settings(self):
        choice = Choice(["tailscale", "direct"])
        choice.good("direct", 0, 8.0)
        choice.arrange(["cloudflare", "direct"])
        self.assertEqual([path.key for path in choice.paths], ["cloudflare", "direct"])
        self.assertEqual((choice.find("direct").up, choice.find("direct").milliseconds), (True, 8.0))
        self.assertEqual(choice.active.key, "cloudflare")

    def test_tries_paths_that_may_work_before_those_that_are_down(self):
        choice = Choice(["tailscale", "cloudflare", "direct"], misses=1)
        choice.miss("cloudflare", 0, "530")
        self.assertEqual([path.key for path in choice.order()], ["tailscale", "direct", "cloudflare"])


class Heads(unittest.TestCase):
    def request(self, *lines):
        return read_request("\r\n".join([*lines, "", ""]).encode())

    def refused(self, *lines):
        with self.assertRaises(Malformed) as caught:
            self.request(*lines).body()
        return caught.exception.status

    def test_reads_a_request(self):
        request = self.request("POST /a?b=c HTTP/1.1", "Host: x", "Content-Length: 5", "X-One:  two ")
        self.assertEqual((request.method, request.target, request.body().left, request.keeps()), (b"POST", b"/a?b=c", 5, True))
        self.assertEqual(request.value(b"x-one"), b"two")

    def test_drops_headers_of_a_single_connection(self):
        request = self.request("GET / HTTP/1.1", "Connection: close, X-Mine", "X-Mine: 1", "Keep-Alive: 5", "X-P2P-Identity: forged", "A: b")
        self.assertEqual(request.lines(), [b"A: b"])
        self.assertFalse(request.keeps())

    def test_keeps_headers_that_frame_the_body_even_if_connection_names_them(self):
        for framing in ("Content-Length: 5", "Transfer-Encoding: chunked"):
            request = self.request("POST / HTTP/1.1", "Connection: content-length, Transfer-Encoding, b", framing, "B: c")
            self.assertEqual(request.lines(), [framing.encode()])

    def test_rejects_ambiguous_requests(self):
        self.assertEqual(self.refused("POST / HTTP/1.1", "Content-Length: 5", "Transfer-Encoding: chunked"), 400)
        self.assertEqual(self.refused("POST / HTTP/1.1", "Content-Length: 5", "Content-Length: 6"), 400)
        self.assertEqual(self.refused("POST / HTTP/1.1", "Content-Length: +5"), 400)
        self.assertEqual(self.refused("POST / HTTP/1.1", "Transfer-Encoding: gzip, chunked"), 400)
        self.assertEqual(self.refused("POST / HTTP/1.0", "Transfer-Encoding: chunked"), 400)
        self.assertEqual(self.refused("POST / HTTP/1.1", "Content-Length : 5"), 400)
        self.assertEqual(self.refused("POST / HTTP/1.1", "A: b", " folded"), 400)
        self.assertEqual(self.refused("POST / HTTP/1.1", "A: b\nContent-Length: 3"), 400)
        self.assertEqual(self.refused("GET  / HTTP/1.1"), 400)
        self.assertEqual(self.refused("GET http://other/ HTTP/1.1"), 405)
        self.assertEqual(self.refused("CONNECT a:1 HTTP/1.1"), 405)
        self.assertEqual(self.refused("GET / HTTP/2.0"), 505)
        self.assertEqual(self.refused("GET /%s HTTP/1.1" % ("a" * 9000)), 414)
        self.assertEqual(self.refused("GET / HTTP/1.1", *["A: b"] * 129), 431)

    def test_leaves_room_for_headers_that_are_added(self):
        self.assertTrue(self.request("GET / HTTP/1.1", *["A: b"] * 100).has_room())
        self.assertFalse(self.request("GET / HTTP/1.1", *["A: b"] * 101).has_room())
        first = "GET / HTTP/1.1"
        fits = 14336 - len(first) - len("A: ") - 6
        self.assertTrue(self.request(first, "A: " + "x" * fits).has_room())
        self.assertFalse(self.request(first, "A: " + "x" * (fits + 1)).has_room())

    def test_answers_without_a_body(self):
        head = b"HTTP/1.1 %d X\r\nContent-Length: 9\r\n\r\n"
        self.assertTrue(read_response(head % 304).body(b"GET").done)
        self.assertTrue(read_response(head % 200).body(b"HEAD").done)
        self.assertFalse(read_response(head % 200).body(b"GET").done)
        self.assertFalse(read_response(b"HTTP/1.1 200\r\n\r\n").body(b"GET").done)


class Chunks(unittest.TestCase):
    BODY = b"4;name=value\r\nWiki\r\n10\r\n0123456789abcdef\r\n0\r\nTrailer: x\r\n\r\n"

    def test_end_at_the_same_byte_in_pieces_of_any_size(self):
        data = self.BODY + b"GET /next"
        for seed in range(200):
            dice, chunked, at = random.Random(seed), Chunked(), 0
            while at < len(data) and not chunked.done:
                piece = data[at: at + dice.randint(1, 7)]
                at += chunked.take(memoryview(piece))
            self.assertEqual((at, chunked.done), (len(self.BODY), True))

    def test_are_rejected_when_malformed(self):
        for bad in (b"x\r\n", b"-1\r\n", b" 1\r\n", b"3\r\nabcX\r\n", b"3\nabc\r\n", b"1" * 300, b"10000000000000000\r\n", b"0\r\nA: \x00\r\n\r\n"):
            with self.assertRaises(Malformed, msg=bad):
                chunked = Chunked()
                chunked.take(bad)

    def test_have_limited_trailers(self):
        chunked = Chunked()
        chunked.take(b"0\r\n")
        with self.assertRaises(Malformed):
            for _ in range(100):
                chunked.take(b"A: %s\r\n" % (b"b" * 200))


OWN = {"node": "a", "inboundPort": 8779, "adminPort": 8778, "identity": {"file": "/identity", "roots": "/roots"}, "tailnet": "tun"}
FLEET = {
    "methods": ["tailscale", "relay", "cloudflare", "direct"],
    "nodes": {
        "a": {"number": 1},
        "b": {"number": 70000, "tailscale": "100.64.0.2", "cloudflare": "https://b.example.com", "direct": "192.0.2.2:9000", "watch": True},
        "c": {"number": 3, "methods": ["direct", "tailscale"], "tailscale": "fd7a:115c:a1e0::3", "direct": "c.example.com"},
    },
}


def parsed(own=OWN, fleet=FLEET):
    return settings.parse(json.dumps(own).encode(), json.dumps(fleet).encode())


class Settings(unittest.TestCase):
    def ways(self, found, name):
        return [(way.kind, way.host, way.port, way.tls, way.socks) for way in found.nodes[name].ways]

    def test_have_the_order_of_the_fleet_or_of_a_node(self):
        found = parsed()
        self.assertEqual(self.ways(found, "b"), [
            ("tailscale", "100.64.0.2", 8779, False, None),
            ("cloudflare", "b.example.com", 443, True, None),
            ("direct", "192.0.2.2", 9000, False, None),
        ])
        self.assertEqual([way[0] for way in self.ways(found, "c")], ["direct", "tailscale"])
        self.assertEqual((found.nodes["b"].loopback, sorted(found.peers)), ("127.65.17.112", ["b", "c"]))

    def test_open_the_inbound_port_on_every_address_unless_one_is_named(self):
        self.assertEqual(parsed().inbound_hosts, ["0.0.0.0", "::"])
        self.assertEqual(parsed({**OWN, "inboundHost": "127.0.0.1"}).inbound_hosts, ["127.0.0.1"])

    def test_use_the_tailnet_as_this_host_has_it(self):
        self.assertEqual(self.ways(parsed({**OWN, "tailnet": "userspace"}), "b")[0], ("tailscale", "100.64.0.2", 8779, False, ("127.0.0.1", 1055)))
        self.assertEqual([way[0] for way in self.ways(parsed({**OWN, "tailnet": "none"}), "b")], ["cloudflare", "direct"])

    def test_let_a_new_node_use_the_entry_when_a_voter_has_no_other_path(self):
        nodes = {"a": {"number": 1}, "v": {"number": 2, "watch": True}, "w": {"number": 3, "watch": True, "direct": "192.0.2.3"}, "x": {"number": 4}}
        ways = {True: {"v": ["p2p.example.com"], "w": ["192.0.2.3"], "x": []}, False: {"v": [], "w": ["192.0.2.3"], "x": []}}
        for learn, expected in ways.items():
            found = parsed(fleet={"nodes": nodes, "entry": "https://p2p.example.com", "learn": learn})
            self.assertEqual({name: [way.host for way in node.ways] for name, node in found.peers.items()}, expected)

    def test_are_rejected_with_a_message_when_invalid(self):
        def mistake(own=None, **fleet):
            with self.assertRaises(settings.Mistake) as caught:
                parsed({**OWN, **(own or {})}, {**FLEET, **fleet})
            return str(caught.exception)

        self.assertEqual(mistake({"misses": 0}), "misses: expected a number from 1 to 100, got 0")
        self.assertEqual(mistake({"identity": None}), "identity: expected an object with file and roots")
        self.assertEqual(mistake({"hurry": 1}), "the settings: hurry is not known")
        self.assertEqual(mistake({"node": "z"}), "node z itself is not among the fleet's nodes")
        self.assertEqual(mistake({"inboundPort": 70000}), "inboundPort: expected a number from 1 to 65535, got 70000")
        self.assertEqual(mistake(nodes={"a": {"number": 1}, "b": {"number": 1}}), "nodes a and b have the same number 1")
        self.assertEqual(mistake(nodes=[]), "the fleet's nodes: `nodes` is missing")
        self.assertEqual(mistake(entry="http://x"), "entry: 'http://x' is not the https address of a host")
        bad = {"a": {"number": 1}, "b": {"number": 2, "direct": "a b"}}
        self.assertEqual(mistake(nodes=bad), "nodes.b.direct: 'a b' is not an address")
        with self.assertRaises(settings.Mistake):
            settings.parse(b"{", b"{}")

    def test_read_secrets_from_files(self):
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "secret")

            def write(text, mode=0o600):
                with open(path, "w") as stream:
                    stream.write(text)
                os.chmod(path, mode)

            write("n" * 20 + "\n\n" + "o" * 20 + "\n")
            self.assertEqual(settings.secrets(path), [b"n" * 20, b"o" * 20])
            write("n" * 20, 0o640)
            self.assertRaises(settings.Mistake, settings.secrets, path)
            write("short")
            self.assertRaises(settings.Mistake, settings.secrets, path)
            write(json.dumps({"client_id": "id.access", "client_secret": "0123"}))
            self.assertEqual(settings.access(path), [b"CF-Access-Client-Id: id.access", b"CF-Access-Client-Secret: 0123"])
            for bad in ({"client_id": "x"}, {"client_id": "x\r\nHost: y", "client_secret": "z"}, []):
                write(json.dumps(bad))
                self.assertRaises(settings.Mistake, settings.access, path)


class EventFile(unittest.TestCase):
    def test_keeps_the_last_thousand_across_restarts(self):
        with tempfile.TemporaryDirectory() as folder:
            path = os.path.join(folder, "events.jsonl")
            first = events.Events(path, say=lambda text: None)
            for index in range(1500):
                first.add("active", peer="b", reason=index)
            first.save()
            with open(path) as stream:
                lines = stream.readlines()
            self.assertEqual((len(lines), json.loads(lines[0])["reason"]), (1000, "500"))
            with open(path, "a") as stream:
                stream.write("{half")
            again = events.Events(path, say=lambda text: None)
            self.assertEqual((len(again.list), again.list[-1]["reason"]), (999, "1499"))
            self.assertEqual(os.listdir(folder), ["events.jsonl"])

    def test_reports_a_write_error_once_and_keeps_the_events(self):
        said = []
        found = events.Events("/proc/no/such/place", say=said.append)
        found.add("active", reason="x")
        found.save()
        found.save()
        self.assertEqual(len([text for text in said if text.startswith("events cannot be written")]), 1)
        self.assertEqual([event["what"] for event in found.list], ["active"])


if __name__ == "__main__":
    unittest.main()
