"""Who holds a port."""

import os
import socket
import unittest
from unittest import mock

import private  # noqa: F401

# isort: split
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
