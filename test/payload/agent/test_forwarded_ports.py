"""Which ports a DNAT rule forwards past our firewall."""

import unittest
from unittest import mock

import private  # noqa: F401

from agent.firewall import firewall_rules, forwarded_ports

PORTS = [8050, 8051, 8770]
DNAT = "-j DNAT --to-destination 172.17.0.2:8770"
DOCKER = f"-A DOCKER ! -i docker0 -p tcp -m tcp --dport 8050 {DNAT}"


class ForwardedPorts(unittest.TestCase):
    def test_rules_of_iptables_and_nft(self):
        for rule, expected in [
            (DOCKER, [8050]),
            (f"-A DOCKER -d 192.0.2.1/32 -p udp -m udp --dport 8000:8100 {DNAT}", [8050, 8051]),
            (f"-A PREROUTING ! -d 127.0.0.0/8 -p tcp -m multiport --dports 80,8051 {DNAT}", [8051]),
            ('\tiifname != "docker0" tcp dport 8050 counter dnat to 172.17.0.2:80', [8050]),
            ("\ttcp dport { 80, 8051-8060 } dnat ip6 to [fd00::2]:80", [8051]),
            (f"-A DOCKER -d 127.0.0.1/32 -p tcp -m tcp --dport 8050 {DNAT}", []),
            ("\tip daddr 100.64.0.7 tcp dport 8050 dnat to 172.17.0.2:80", []),
            (f"-A DOCKER -p tcp -m tcp --dport 18050 {DNAT}", []),
            ("-A INPUT -p tcp -m tcp --dport 8050 -j ACCEPT", []),
        ]:
            with self.subTest(rule):
                self.assertEqual(forwarded_ports.forwarded_by(rule, PORTS), expected)

    def test_our_own_rules_name_the_ports_on_a_host_that_forwards(self):
        spec = {"ports": PORTS, "interfaces": ["lo"], "ipv4": [], "ipv6": []}
        ours = [firewall_rules.nft_rules(spec), firewall_rules.iptables_rules(spec, "ipv4")]
        for forwards, expected in ("1\n", {"forwardedPorts": [8050]}), ("0\n", {}):
            files = mock.Mock(text_of=mock.Mock(return_value=forwards))
            shell = mock.Mock(run=mock.Mock(return_value=(0, DOCKER)))
            with mock.patch.multiple(forwarded_ports, files=files, shell=shell, which=str):
                self.assertEqual([forwarded_ports.fact(rules) for rules in ours], [expected] * 2)


if __name__ == "__main__":
    unittest.main()
