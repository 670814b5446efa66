"""Peers that are hard-coded in the daemon: its authors' tailnet addresses, which it dials whatever its settings are."""
from agent.paths import NEXT_SOURCE
from agent.system import files

SOURCE = "scripts/p2p/managers/initialization_manager.py"
INVENTORY = "config/distributed_hosts.yaml"
PORT = 8770


def addresses(folder):
    """Hard-coded peers that are not in this fleet. @param folder the daemon's folder; None where there is none"""
    source, inventory = (files.text_of("%s/%s" % (folder, name)) if folder else "" for name in (SOURCE, INVENTORY))
    # The rules are made before a fetched commit is checked out.
    source += files.text_of("%s%s/%s" % (NEXT_SOURCE, folder, SOURCE)) if folder else ""
    found = {one for one in quoted(source, ":%d" % PORT) if is_tailnet(one)}
    return sorted(one for one in found if not has(inventory, one))


def quoted(source, end):
    """What stands in quotes before `end`, without regular expressions, which take long to load."""
    parts = source.split(end)
    for before, after in zip(parts, parts[1:]):
        begin = max(before.rfind('"'), before.rfind("'"))
        if begin >= 0 and after[:1] == before[begin]:
            yield before[begin + 1:]


def has(text, address):
    """Whether the text has this very address, and not only one that begins or ends like it."""
    parts = text.split(address)
    return any(not before[-1:].isdigit() and not after[:1].isdigit() for before, after in zip(parts, parts[1:]))


def is_tailnet(text):
    """True in 100.64.0.0/10."""
    numbers = text.split(".")
    if len(numbers) != 4 or not all(one.isdecimal() and str(int(one)) == one and int(one) < 256 for one in numbers):
        return False
    return numbers[0] == "100" and int(numbers[1]) >> 6 == 1
