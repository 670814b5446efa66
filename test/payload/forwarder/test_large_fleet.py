"""A forwarder's limits and work in a fleet of 1,000 nodes."""

import asyncio
import json
import os
import sys
import tempfile
import time
import unittest
from types import SimpleNamespace
from unittest import mock

sys.path.insert(0, os.path.join(os.path.dirname(__file__), *[os.pardir] * 3, "payload"))
from forwarder.auth.open_port import OpenPort
from forwarder.config import settings
from forwarder.http.connection_limit import ConnectionLimit, limits
from forwarder.relay.relay_hub import Hub
from forwarder.relay.stream import OPEN, pack
from forwarder.routing.path_check import PathCheck
from forwarder.routing.peer import Peer

OWN = {
    "node": "n0",
    "inboundPort": 8779,
    "adminPort": 8778,
    "identity": {"file": "/identity", "roots": "/roots"},
    "tailnet": "tun",
}


def address_of(index):
    return f"100.64.{index >> 8}.{index & 255}"


def parse(count, **own):
    nodes = {
        f"n{at}": {"number": at + 1, "device": f"n{at}", "deviceTag": "tag:a", "direct": "h"}
        for at in range(count)
    }
    nodes["n0"]["watch"] = True
    device = {"tags": ["tag:a"], "online": True, "created": ""}
    devices = [
        {**device, "host": name, "label": name, "address": address_of(at)}
        for at, name in enumerate(nodes)
    ]
    texts = (json.dumps(one).encode() for one in ({**OWN, **own}, {"nodes": nodes}))
    return settings.parse(*texts, devices)


def fleet_of(count):
    """Has to be called in a running event loop."""
    fleet = mock.Mock(settings=parse(count), outbound=ConnectionLimit(8))
    fleet.peers = {name: Peer(node, fleet) for name, node in fleet.settings.peers.items()}
    fleet.relays.links = {}
    return fleet


def calls_of(action):
    """Counts function calls, which unlike time do not depend on the machine."""
    calls = []
    sys.setprofile(lambda *_: calls.append(None))
    try:
        action()
    finally:
        sys.setprofile(None)
    return len(calls)


class Connections(unittest.TestCase):
    def test_have_room_for_two_paths_of_every_node_also_with_the_open_files_of_a_mac(self):
        wanted = parse(1000)
        for descriptors in (65536, 10240):
            most = limits(descriptors, 1000, wanted.inboundConnections, wanted.outboundConnections)
            self.assertGreater(most[0], 2500)
            self.assertGreater(most[1], 1000)
            self.assertLess(1000 + 2 * sum(most), descriptors)

    def test_keep_a_limit_that_is_set(self):
        self.assertEqual(parse(1000, inboundConnections=256).inboundConnections, 256)

    def test_that_the_limit_costs_are_reported_once(self):
        limit = ConnectionLimit(1)
        limit.enter(mock.Mock())
        self.assertIsNone(limit.news())
        limit.enter(mock.Mock())
        self.assertRegex(limit.news(), "at most 1 may be open; so far 1 idle ones were closed")
        self.assertIsNone(limit.news())

    def test_outlast_a_round_of_heartbeats_but_only_one_on_each_path(self):
        async def reused(count, seconds):
            fleet = fleet_of(count)
            pool = fleet.peers["n1"].routes["direct"].pool
            pool.connect = mock.AsyncMock()
            for _ in range(2):
                pool.give(mock.Mock(lost=False, eof=False, buffer=b""))
            with mock.patch.object(time, "monotonic", return_value=time.monotonic() + seconds):
                return [(await pool.take())[1] for _ in range(2)]

        self.assertEqual(asyncio.run(reused(45, 15)), [True, True])
        self.assertEqual(asyncio.run(reused(45, 25)), [False, False])
        self.assertEqual(asyncio.run(reused(500, 150)), [True, False])
        # The other side must not close it first.
        self.assertEqual(asyncio.run(reused(1000, parse(1000).idleSeconds - 5)), [False, False])


class ThePathCheck(unittest.TestCase):
    def report(self, target):
        async def ask():
            fleet = fleet_of(1000)
            for name, peer in fleet.peers.items():
                for path in peer.choice.paths:
                    path.up, path.misses, path.last_miss, path.reason = False, 2, 1.0, name
            return PathCheck(fleet).answer(target)

        report = asyncio.run(ask())
        return sum(len(one["peers"]) for one in report["problems"])

    def test_lists_every_failing_path_whatever_the_reasons(self):
        self.assertEqual(self.report(b"/check"), 2 * 999)

    def test_has_the_keys_that_0_14_0_requires_to_take_a_host_back(self):
        async def ask():
            return PathCheck(fleet_of(3)).answer(b"/check")

        report = asyncio.run(ask())
        self.assertLessEqual({"peers", "hasAddress", "working", "problems", "relays"}, set(report))


class Work(unittest.TestCase):
    def test_of_matching_devices_grows_like_the_fleet(self):
        self.assertEqual(parse(1000).places["n999"], address_of(999))
        self.assertLess(calls_of(lambda: parse(500)), 12 * calls_of(lambda: parse(50)))

    def test_of_recognising_a_caller_does_not_grow(self):
        def calls(count):
            with tempfile.TemporaryDirectory() as folder:
                os.mkdir(folder + "/firewall")
                with open(folder + "/firewall/open-port.json", "w") as stream:
                    json.dump([*map(address_of, range(count)), "2001:db8::/32"], stream)
                port = OpenPort(folder + "/paths/settings.json")
                callers = (address_of(count - 1), "2001:db8::1", "192.0.2.1", "2001:db9::1")
                self.assertEqual(list(map(port.is_unlisted, callers)), [False, False, True, True])
                return calls_of(lambda: port.is_unlisted("192.0.2.1"))

        self.assertLess(calls(1000), 2 * calls(10))

    def test_of_a_relay_tells_only_those_who_talked_with_a_node_that_it_has_left(self):
        hub = Hub(SimpleNamespace(events=mock.Mock()))
        channels = {name: mock.Mock() for name in (b"a", b"b", b"c")}
        for name, channel in channels.items():
            hub.enter(name, channel)
        hub.pass_on(b"a", b"b", pack(OPEN, 1, 0, b"a"))
        hub.leave(b"b", channels[b"b"])
        self.assertEqual([channels[name].send.call_count for name in (b"a", b"c")], [1, 0])
