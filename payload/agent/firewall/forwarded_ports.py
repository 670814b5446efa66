"""
Finds the ports that bypass our firewall through a DNAT rule, such as one from `docker run -p`. Our
rules filter only packets addressed to the host itself, not forwarded packets.
"""

from __future__ import annotations

import re

from agent.system import files, shell
from agent.system.packages import which

FORWARDING = ("/proc/sys/net/ipv4/ip_forward", "/proc/sys/net/ipv6/conf/all/forwarding")
# These commands list all rules. They name no table, because doing so could load a kernel module.
LISTINGS = (["iptables-save"], ["ip6tables-save"], ["nft", "--terse", "list", "ruleset"])
DNAT = r"-j DNAT\b|\bdnat (ip6? )?to\b"
# Only the host itself, or its tailnet (100.64.0.0/10), reaches such a destination.
PRIVATE = r"(?<!!)\s(-d|daddr) (127\.|::1[/ ]|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.)"
PORTS = r"(?<!! --)\bdports? (\{[^}]*\}|[\d,:-]+)"


def ranges_in(rules: str) -> list[range]:
    """Returns the destination ports in rules of iptables or nft."""
    lists = " ".join(re.findall(PORTS, rules))
    return [
        range(int(first), int(last or first) + 1)
        for first, last in re.findall(r"(\d+)(?:[:-](\d+))?", lists)
    ]


def forwarded_by(rules: str, ports: list[int]) -> list[int]:
    """Returns those of the ports that the rules forward from an address which others can reach."""
    lines = [
        line
        for line in rules.splitlines()
        if re.search(DNAT, line) and not re.search(PRIVATE, line)
    ]
    ranges = ranges_in("\n".join(lines))
    return sorted({port for port in ports if any(port in one for one in ranges)})


def may_forward() -> bool:
    """Returns whether the kernel may forward packets. Otherwise no rules have to be listed."""
    try:
        return any(files.text_of(path).strip() == "1" for path in FORWARDING)
    except OSError:
        return True


def fact(our_rules: str, wanted: list[int] | None = None) -> dict[str, list[int]]:
    """Reports which of the `wanted` ports (default: those in `our_rules`) are forwarded."""
    ports = wanted or [port for one in ranges_in(our_rules) for port in one]
    if not ports or not may_forward():
        return {}
    listed = [shell.run(argv, quiet=True, timeout=5)[1] for argv in LISTINGS if which(argv[0])]
    found = forwarded_by("\n".join(listed), ports)
    return {"forwardedPorts": found} if found else {}
