"""Checks the text of the rules. Only a lab can send packets through them."""

import unittest

import private  # noqa: F401

from agent.firewall import firewall_rules

SPEC = {"ipv4": ["192.0.2.0/24"], "ipv6": ["2001:db8::/32"], "interfaces": ["lo"], "ports": [8770]}


class Sources(unittest.TestCase):
    def test_the_ports_admit_only_replies_and_the_allowed_sources(self):
        text = " ".join(firewall_rules.nft_rules(SPEC).split())
        self.assertRegex(text, r"set allow4 \{[^}]* 192\.0\.2\.0/24 \}")
        self.assertRegex(text, r"set allow6 \{[^}]* 2001:db8::/32 \}")
        self.assertIn("tcp dport { 8770 } jump ports", text)
        accepted = "ct direction reply accept ip saddr @allow4 accept ip6 saddr @allow6 accept"
        self.assertIn(f"chain ports {{ {accepted} drop }}", text)
