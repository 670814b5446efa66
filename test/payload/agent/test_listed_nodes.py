"""The nodes that a host without a forwarder counts to the fleet."""

from unittest import mock

from test_takeover import InFolder

from agent import state
from agent.facts import listed_nodes

COPY = 'hosts:\n  gpu-1: {}\n  "gpu-2":\n    role: a\n  # gone: {}\n  stopped: {}\n'


class WithoutForwarder(InFolder):
    def test_they_are_the_peers_in_a_copy_that_is_to_be_replaced(self):
        path = str(self.write("config/distributed_hosts.yaml", COPY))
        for digest, listed in (("new", ["gpu-1", "gpu-2"]), ("old", [])):
            request = {"aiServicePath": self.top, "files": [{"path": path, "digest": digest}]}
            with mock.patch.object(state, "load", return_value={"placed": {path: "old"}}):
                self.assertEqual(listed_nodes.fact(request, ["gpu-1", "gpu-2", "gone"]), listed)
