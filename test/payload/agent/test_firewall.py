"""Whether rules can be changed on this host."""
import errno
import os
import unittest
import unittest.mock

from private import ROOT
from agent.firewall import firewall, firewall_rules
from agent.network import builtin_peers
from agent.system import files

ALL, NONE = "CapEff:\t000001ffffffffff\n", "CapEff:\t00000000a80425fb\n"


class MayChange(unittest.TestCase):
    def may(self, status, ioctl):
        with unittest.mock.patch.object(firewall.files, "text_of", lambda path: status), unittest.mock.patch.object(firewall.fcntl, "ioctl", ioctl):
            return firewall.may_change()

    def test_reads_the_capability_for_this_network_namespace(self):
        def owner(handle, request):
            return firewall.os.dup(handle)

        def fails(number):
            return unittest.mock.Mock(side_effect=OSError(number, "no"))

        self.assertTrue(self.may(ALL, owner))
        self.assertFalse(self.may(NONE, owner))
        # Root only within a container, in a network namespace owned by the host.
        self.assertFalse(self.may(ALL, fails(errno.EPERM)))
        # A kernel that does not support the ioctl.
        self.assertTrue(self.may(ALL, fails(errno.ENOTTY)))


class PeersBuiltIntoTheDaemon(unittest.TestCase):
    # As in the daemon's source, except for the addresses.
    SOURCE = """BOOTSTRAP_SEEDS: list[str] = [
    "100.100.7.1:8770",  # primary coordinator
    "100.100.7.2:8770",    # backbone
    "198.51.100.7:8770",
]
"""
    SPEC = {"ports": [8770], "interfaces": ["lo", "tailscale0"], "ipv4": [], "ipv6": [], "daemon": ROOT + "/ai-service"}

    def test_are_not_dialled_unless_they_are_in_the_fleet(self):
        put = lambda name, text: (os.makedirs(os.path.dirname("%s/%s" % (self.SPEC["daemon"], name)), exist_ok=True), files.write("%s/%s" % (self.SPEC["daemon"], name), text.encode()))
        self.assertEqual(builtin_peers.addresses(self.SPEC["daemon"]), [])
        put(builtin_peers.SOURCE, self.SOURCE)
        put(builtin_peers.INVENTORY, "hosts:\n  h2: { tailscale_ip: 100.100.7.2 }\n")
        self.assertEqual(builtin_peers.addresses(self.SPEC["daemon"]), ["100.100.7.1"])
        self.assertEqual(builtin_peers.addresses(None), [])
        self.assertEqual(firewall_rules.nft_rules(self.SPEC).count("ip daddr 100.100.7.1 tcp dport 8770 drop"), 1)
        self.assertIn("-A RINGRIFT_P2P_OUT -d 100.100.7.1 -p tcp --dport 8770 -j DROP", firewall_rules.iptables_rules(self.SPEC, "ipv4"))
        self.assertNotIn("100.100.7.1", firewall_rules.iptables_rules(self.SPEC, "ipv6"))


class ReservedPorts(unittest.TestCase):
    SPEC = {"ports": [8770], "interfaces": ["lo"], "ipv4": ["198.51.100.1"], "ipv6": [], "reserved": [{"port": 8777, "ipv4": ["192.0.2.1", "192.0.2.3"], "ipv6": []}]}

    def test_are_open_only_to_their_own_addresses(self):
        rules = [line.strip() for line in firewall_rules.nft_rules(self.SPEC).splitlines() if "8777" in line]
        self.assertEqual(rules, ["ip saddr { 192.0.2.1, 192.0.2.3 } tcp dport 8777 accept", "tcp dport 8777 ct direction original drop"])
        for family, allowed in (("ipv4", ["192.0.2.1", "192.0.2.3"]), ("ipv6", [])):
            rules = [line for line in firewall_rules.iptables_rules(self.SPEC, family).splitlines() if "8777" in line]
            self.assertEqual(rules, ["-A RINGRIFT_P2P -s %s -p tcp --dport 8777 -j RETURN" % one for one in allowed] + ["-A RINGRIFT_P2P -p tcp --dport 8777 -m conntrack --ctdir ORIGINAL -j DROP"])
