"""Reads the variables that a shell script or an environment file sets, without running it."""

from __future__ import annotations

import re

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Iterator, Mapping

NAME = r"[A-Za-z_]\w*"
EXPANSION = (
    r"\$\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)"
    r"|\$\{(?:[^{}]|\{(?:[^{}]|\{[^{}]*\})*\})*\}"
    r"|`[^`]*`"
)
DOUBLE_QUOTED = rf'"(?:\\.|{EXPANSION}|\$(?![({{])|[^"\\$`])*"'
WORD = rf"""(?:'[^']*'|{DOUBLE_QUOTED}|\\.|{EXPANSION}|[^\s;&|()<>'"\\])+"""
# Comments, joined lines and redirections are in no group.
TOKEN = (
    rf"""#[^\n]*|\\\n|<<-?[ \t]*['"\\]?(?P<document>\w+)['"]?|[\d&]?[<>]+&?[ \t]*{WORD}"""
    rf"|(?P<word>{WORD})|(?P<end>&&|\|\||[\n;&|()])"
)
PART = rf"'[^']*'|{DOUBLE_QUOTED}|\\.|{EXPANSION}|\$[\w@*#?$!'-]\w*|."
PART_IN_QUOTES = rf'\\[$`"\\\n]|{EXPANSION}|\$[\w@*#?$!-]\w*|.'
OPENING = ("if", "case", "for", "select", "while", "until", "{")
CLOSING = ("fi", "esac", "done", "}")
INNER = ("then", "elif", "else", "do", "!")
DECLARING = ("export", "declare", "typeset", "readonly")
# A value like this in an environment file is followed by more of a script.
SHELL_LIKE = r"""(?i);\s*export\s|["']\s+\w+=["']|\s\w+_proxy="""


def of_script(text: str, known: Mapping[str, str]) -> dict[str, str]:
    """
    Returns what a script assigns; it may refer to `known`. An assignment that depends on a
    condition is left out, and so is one whose value only a real shell could find.
    """
    variables: dict[str, str] = {}
    for words in certain_commands("\n".join(text.splitlines())):
        if words[0] == "unset":
            variables = {name: variables[name] for name in variables if name not in words}
        for name, is_added, word in assignments_in(words):
            before = {**known, **variables}
            value = expanded(word, before)
            if value is not None:
                variables[name] = before.get(name, "") + value if is_added else value
    return variables


def of_environment(text: str, known: Mapping[str, str]) -> dict[str, str]:
    """
    Returns the variables of a file like /etc/environment, in which a value is the rest of its line.
    A value that refers to an unknown variable stays as it is written.
    """
    variables: dict[str, str] = {}
    lines = (re.match(rf"\s*(?:export\s+)?({NAME})=(.*)", line) for line in text.splitlines())
    for name, value in (line.groups() for line in lines if line):
        before = {**known, **variables}
        if re.search(SHELL_LIKE, value):
            variables.update(of_script(f"{name}={value}", before))
            continue
        quoted = re.fullmatch(r"""(["'])(.*?)\1[\s;]*(#.*)?""", value.strip())
        value = quoted[2] if quoted else re.sub(r"\s#.*", "", value).strip()
        variables[name] = ("$" in value and expanded(value, before, PART_IN_QUOTES)) or value
    return variables


def commands(text: str) -> Iterator[tuple[list[str], str, bool]]:
    """Yields each command's words, the operator that ends it, and whether it is at the margin."""
    tokens, text = re.compile(TOKEN, re.DOTALL), f"\n{text}\n"
    words: list[str] = []
    documents: list[str] = []
    position, is_at_margin = 0, False
    while found := tokens.search(text, position):
        position = found.end()
        if found["document"]:
            documents.append(found["document"])
        elif found["word"]:
            is_at_margin = is_at_margin if words else text[found.start() - 1] == "\n"
            words.append(found["word"])
        elif found["end"]:
            yield words, found["end"], is_at_margin
            words = []
            while documents and found["end"] == "\n":
                last = re.compile(rf"(?m)^\t*{documents.pop(0)}$").search(text, position)
                position = last.end() if last else position


def certain_commands(text: str) -> Iterator[list[str]]:
    """
    Yields the commands outside of blocks and conditions. An assignment at the margin counts in a
    block too, because the daemons that run have got its variable.
    """
    blocks: list[str] = []
    is_conditional = False
    for words, end, is_at_margin in commands(text):
        rest = words[2:] if words[:1] == ["function"] else words
        while rest and rest[0] in OPENING + CLOSING + INNER:
            blocks += rest[:1] if rest[0] in OPENING else []
            blocks = blocks[:-1] if rest[0] in CLOSING else blocks
            rest = rest[1:]
        assigns = bool(assignments_in(rest))
        is_certain = (assigns and is_at_margin and rest == words) or not (blocks or is_conditional)
        # A pipe or the background has a shell of its own.
        if rest and is_certain and end not in ("|", "&", "("):
            yield rest
        # A pattern of `case` has only the closing parenthesis.
        if end == "(":
            blocks.append(end)
        elif end == ")" and blocks[-1:] == ["("]:
            blocks.pop()
        if words or end != "\n":
            is_conditional = end in ("||", "|") or (end == "&&" and not (assigns and is_certain))


def assignments_in(words: list[str]) -> list[tuple[str, bool, str]]:
    """Returns each name that a command assigns, whether it appends, and the value as written."""
    is_declaration = bool(words) and words[0] in DECLARING
    result = []
    for word in words:
        # `export` also takes "NAME=value" and {http,https}_proxy=value.
        found = re.fullmatch(r"""(?s)(["']?)(\w*)(?:\{([\w,]+)\})?(\w*)(\+?)=(.*)""", word)
        if found:
            quote, head, choices, tail, plus, value = found.groups("")
            result += [(head + one + tail, bool(plus), quote + value) for one in choices.split(",")]
        elif not is_declaration:
            # The variables before a program's name are for that program alone.
            return []
    return result


def expanded(word: str, known: Mapping[str, str], pattern: str = PART) -> str | None:
    """Returns a word's value, or None if it needs a program's output or an unknown variable."""
    result = ""
    for part in re.findall(pattern, word, re.DOTALL):
        value: str | None
        if len(part) == 1:
            value = part
        elif part[0] == "\\":
            value = part[1].strip("\n")
        elif part[0] == "'":
            value = part[1:-1]
        elif part[0] == '"':
            value = expanded(part[1:-1], known, PART_IN_QUOTES)
        else:
            value = substituted(part, known)
        if value is None:
            return None
        result += value
    return result


def substituted(expansion: str, known: Mapping[str, str]) -> str | None:
    """Returns the value of $NAME, ${NAME}, ${NAME:-default} or ${NAME:+text}, or else None."""
    found = re.fullmatch(rf"(?s)\$\{{({NAME})(?:(:?)([-=+])(.*))?\}}", expansion)
    if not found:
        return known.get(expansion[1:])
    name, colon, operator, word = found.groups()
    if not operator:
        return known.get(name)
    is_set = bool(known.get(name)) if colon else name in known
    if operator == "+":
        return expanded(word, known) if is_set else ""
    return known[name] if is_set else expanded(word, known)
