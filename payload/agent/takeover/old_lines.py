"""Disables the lines of crontabs and shell scripts that start old managers, and enables them."""

from __future__ import annotations

import re

from agent.system import packages, shell

COMMENT = "# p2p-fleet took over: "
# Commands for a branch or a loop that would be empty. An empty loop must not spin.
NOTHING, PAUSE = ": " + COMMENT, "sleep 1 " + COMMENT
# Before a script's name, in a line that cannot be left out, such as the head of a loop.
RENAMED = "p2p-fleet-took-over-"
CONTINUED = ("\\", "&&", "||", "|")


def is_code(line: str) -> bool:
    return not line.lstrip().startswith(("#", NOTHING, PAUSE))


def in_crontab(text: str, names: re.Pattern[str]) -> str:
    lines = text.split("\n")
    return "\n".join(COMMENT + one if is_code(one) and names.search(one) else one for one in lines)


def commands(text: str) -> list[list[str]]:
    """The lines, grouped where one continues in the next."""
    groups: list[list[str]] = []
    for line in text.split("\n"):
        last = groups[-1][-1] if groups else ""
        if line and is_code(last) and last.rstrip().endswith(CONTINUED):
            groups[-1].append(line)
        else:
            groups.append([line])
    return groups


def joined(groups: list[list[str]]) -> str:
    return "\n".join(line for group in groups for line in group)


def parses(text: str) -> bool:
    # Profiles use bash's patterns, which a check of the syntax alone would not turn on.
    check = ["bash", "-O", "extglob", "-n"] if packages.which("bash") else ["sh", "-n"]
    return bool(shell.run(check, stdin=text.encode("utf-8", "replace"), quiet=True)[0] == 0)


def in_script(text: str, names: re.Pattern[str]) -> str:
    """Comments whole commands out, in a way that leaves the script valid."""
    groups, was_valid = commands(text), parses(text)
    for at, group in enumerate(groups):
        if not any(is_code(line) and names.search(line) for line in group):
            continue
        may_loop = re.search(r"(?m)^\s*(while|until)\b", joined(groups[:at]))
        rest = [COMMENT + line for line in group[1:]]
        renamed = [names.sub(RENAMED + r"\g<0>", line) for line in group]
        for prefix in (COMMENT, PAUSE if may_loop else NOTHING):
            groups[at] = [prefix + group[0], *rest]
            if not was_valid or parses(joined(groups)):
                break
        else:
            groups[at] = renamed
    return joined(groups)


def restored(text: str) -> str:
    prefixes = "|".join(re.escape(prefix) for prefix in (COMMENT, NOTHING, PAUSE))
    return re.sub(f"(?m)^(?:{prefixes})", "", text).replace(RENAMED, "")
