"""
Prints the keys that the agent can put into its facts, for factKeys.test.ts. It reads the agent's
source and runs none of it, so it sees every branch, whatever the machine and the user are.
"""

import ast
import json

from shapes import PAYLOAD, UNKNOWN, index_of, key_of, merge, module

# These calls return facts. The second runs in a child process, and the third shortens the answer.
ROOTS = {
    "agent.facts.facts": "collect()",
    "agent.facts.storage": "Survey().result()",
    "agent.journal": "fitted_facts()",
}


def written_names():
    """Returns the texts and keywords of all programs for hosts, but no keys that are only read."""
    names = set()
    for path in [*PAYLOAD.glob("**/*.py"), *PAYLOAD.parent.glob("components/**/*.py")]:
        nodes = list(ast.walk(ast.parse(path.read_text("utf-8"))))
        reads = set()
        for one in nodes:
            if isinstance(one, ast.Subscript) and isinstance(one.ctx, ast.Load):
                reads.add(index_of(one))
            elif isinstance(one, ast.Call) and getattr(one.func, "attr", "") == "get":
                reads.update(one.args[:1])
        names.update(key_of(one) for one in nodes if one not in reads)
        # The fields of a `TypedDict` or `NamedTuple` are keys too.
        fields = (one.target for one in nodes if isinstance(one, ast.AnnAssign))
        names.update(one.id for one in fields if isinstance(one, ast.Name))
        names.update(one.arg for one in nodes if isinstance(one, ast.keyword) and one.arg)
    return sorted(names)


if __name__ == "__main__":
    shape = merge(
        *(module(name).shape(ast.parse(call, mode="eval").body) for name, call in ROOTS.items())
    )
    # Every key at the top has to be found.
    shape.pop(UNKNOWN, None)
    print(json.dumps({"shape": shape, "names": written_names()}))
