"""
Runs a phase of the staged agent, and calls /tmp/cut with the name of each step that has ended. It
also calls it inside steps, when pip or git has just written. Usage: AGENT_FOLDER PHASE
"""

import importlib
import subprocess
import sys

del sys.argv[0]
folder, phase = sys.argv
sys.path.insert(0, folder)
GIT_WRITES = ("init", "fetch", "update-ref", "update-index", "checkout-index")


def cut_after(owner, function, name_of):
    plain = getattr(owner, function)

    def cutting(*arguments, **options):
        result = plain(*arguments, **options)
        name = name_of(arguments[1])
        if name:
            subprocess.run(["/tmp/cut", f"{phase}: {name}"], check=True)
        return result

    setattr(owner, function, cutting)


main, journal, git, as_user = (
    importlib.import_module("agent." + name)
    for name in ("main", "journal", "git.git", "system.as_user")
)
cut_after(journal.Run, "step", str)
cut_after(git.Repository, "run", lambda verb: verb in GIT_WRITES and f"git {verb}")
cut_after(as_user, "pip", lambda user: "pip")
main.run(phase, {}, "")
