"""Who holds a port."""

import os
import pwd
import socket
import unittest
from unittest import mock

import private  # noqa: F401

# isort: split
from agent.facts import facts
from agent.network import ports


class Holders(unittest.TestCase):
    def test_include_a_process_that_closes_another_file_meanwhile(self):
        listdir = os.listdir

        def with_closed_file(path):
            return [str(os.getpid())] if path == "/proc" else ["999999", *listdir(path)]

        with socket.socket() as server:
            server.bind(("127.0.0.1", 0))
            server.listen()
            port = server.getsockname()[1]
            known = [("127.0.0.1", port, str(os.fstat(server.fileno()).st_ino))]
            with mock.patch.object(os, "listdir", with_closed_file):
                self.assertEqual(ports.holders(port, known), [os.getpid()])


class OnMacWithoutRoot(unittest.TestCase):
    """There, lsof leaves out the sockets of other users."""

    def setUp(self):
        self.server = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(self.server.close)
        self.port = self.server.getsockname()[1]

    def strangers(self, before, after=None, user=None):
        def listed(addresses):
            return [(address, self.port, os.getpid()) for address in addresses]

        request = {
            "address": "127.0.0.1",
            "port": self.port,
            "user": user or pwd.getpwuid(os.geteuid()).pw_name,
        }
        table = mock.Mock(listeners=lambda: listed(before if after is None else after))
        with mock.patch.multiple(ports, IS_MAC=True, process_table=table):
            holders = facts.port_holders(mock.Mock(owns=bool), request, listed(before))
        return [one["name"] for one in holders if not one["ours"]]

    def test_finds_a_program_that_only_accepts_connections(self):
        for forwarder in ([], ["127.81.0.2"]):
            self.assertEqual(self.strangers(forwarder), ["a process that is not visible from here"])

    def test_finds_none_on_a_closed_port(self):
        self.server.close()
        self.assertEqual(self.strangers(["127.81.0.2"]), [])

    def test_never_takes_the_daemon_for_one(self):
        self.assertEqual(self.strangers(["127.0.0.1"]), [])
        self.assertEqual(self.strangers(["0.0.0.0"]), [])
        self.assertEqual(self.strangers([], after=["127.0.0.1"]), [])
        self.assertEqual(self.strangers([], user="somebody-else"), [])
