"""Records a run: its steps go into the verdict, all output into the log."""
import json, os, time
from agent.paths import AGENT_LOG, LOG_DIR


class Failed(Exception):
    """Fails a step, with a message for people."""


class Held(Exception):
    """Holds a step that must not run now."""


class OutOfTime(BaseException):
    """The command's time limit was reached (SIGTERM)."""


def now():
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())


def open_log():
    """Sends stdout and stderr to the log; returns a stream to the controller, for one line."""
    reply = os.fdopen(os.dup(1), "w")
    try:
        os.makedirs(LOG_DIR, exist_ok=True)
        if os.path.exists(AGENT_LOG) and os.path.getsize(AGENT_LOG) > 1 << 20:
            os.replace(AGENT_LOG, AGENT_LOG + ".1")
        log = os.open(AGENT_LOG, os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o640)
    except OSError:
        log = os.open(os.devnull, os.O_WRONLY)
    os.dup2(log, 1)
    os.dup2(log, 2)
    return reply


# Passwords and tokens of addresses that this run was given. Shorter ones would match ordinary words.
secrets = []
SHORTEST_SECRET = 6
LOGIN = r'(https?://|://(?=[^\s/"@]*:))[^\s/?#"<>]+(?=@)'


def without_logins(text: str) -> str:
    """The text with `****` for the logins in its addresses, as in hosts/logins.ts."""
    if "@" not in text or "://" not in text:
        return text
    import re
    return re.sub(LOGIN, r"\1****", text)


def masked(text: str) -> str:
    text = without_logins(text)
    for secret in secrets:
        text = text.replace(secret, "****") if len(secret) >= SHORTEST_SECRET else text
    return text


def say(*words):
    try:
        print(now(), masked(" ".join(map(str, words))), flush=True)
    except OSError:
        # A full disk must not stop a run that may free space.
        pass


# Notes for the verdict, from code that has no access to the run.
warnings = []


def warn(text: str) -> None:
    say(text)
    warnings.append(text)


def clipped(text: str, limit: int) -> str:
    return text if len(text) <= limit else text[:limit - 1] + "\u2026"


def clipped_middle(text: str, limit: int) -> str:
    """An error begins with its step, and ends with its cause."""
    return text if len(text) <= limit else clipped(text, limit - limit // 2) + text[-(limit // 2):]


# The controller reads no more of a verdict: components/host/verdict.ts.
MOST_STEPS, MOST_NOTES = 80, 40


class Run:
    def __init__(self, phase, node):
        self.phase, self.node = phase, node
        seconds, microseconds = divmod(time.time_ns() // 1000, 10 ** 6)
        self.id = "%s.%06d-%d" % (time.strftime("%Y%m%dT%H%M%S", time.gmtime(seconds)), microseconds, os.getpid())
        self.steps, self.notes, self.more = [], [], {}
        self.error = None
        self.outcome = None
        say("---", phase, node, self.id)

    def step(self, name, action, *args):
        """
        Runs one step. `action` returns None when all was in order, (before, after) when it changed
        something. True unless it failed or was held.
        """
        began, step = time.monotonic(), {"name": name, "status": "ok"}
        try:
            result = action(*args)
            if result is not None:
                step["status"] = "changed"
                step["before"], step["after"] = (clipped(str(part), 500) for part in result)
        except Held as error:
            step.update(status="held", error=clipped(masked(str(error)), 1000))
        except OutOfTime:
            step.update(status="failed", error="out of time")
            raise
        except Exception as error:
            if not isinstance(error, (Failed, OSError)):
                import traceback
                traceback.print_exc()
            text = str(error) if isinstance(error, (Failed, OSError)) else "%s: %s" % (type(error).__name__, error)
            step.update(status="failed", error=clipped(masked(text), 1000))
        finally:
            step["ms"] = int((time.monotonic() - began) * 1000)
            self.steps.append(step)
            while warnings:
                self.note(warnings.pop(0))
            say(json.dumps(step))
        if "error" in step and self.error is None:
            self.error = "%s: %s" % (name, step["error"])
        return step["status"] in ("ok", "changed")

    def note(self, text, until_secrets: bool = False):
        if text not in self.notes:
            if until_secrets and len(self.notes) < MOST_NOTES - 1:
                self.more.setdefault("untilSecrets", []).append(len(self.notes))
            self.notes.append(clipped(masked(text), 400))

    def verdict(self):
        ok = self.error is None
        verdict = {"phase": self.phase, "node": self.node, "ok": ok}
        verdict["outcome"] = self.outcome or ("ok" if ok else "failed")
        steps, notes = self.steps, self.notes
        if len(steps) > MOST_STEPS:
            steps = [step for step in steps if step["status"] != "ok"]
        if len(steps) > MOST_STEPS or len(notes) > MOST_NOTES:
            say("notes:", *notes)
            notes = notes[:MOST_NOTES - 1] + ["further steps or notes are only in " + AGENT_LOG]
        verdict.update(steps=steps[:MOST_STEPS], notes=notes)
        verdict.update(self.more)
        if not ok:
            verdict["error"] = clipped(self.error, 1000)
        return verdict


# The keys of a verdict whose texts are for people. Any other text may be an identifier.
PROSE = ("error", "notes", "before", "after", "text")


def shortened(value, limit: int, key: str = ""):
    if isinstance(value, str):
        return clipped(value, limit) if key in PROSE else value
    if isinstance(value, dict):
        return {name: shortened(item, limit, name) for name, item in value.items()}
    return [shortened(item, limit, key) for item in value] if isinstance(value, list) else value


# Pulumi's state keeps the verdict, and is rewritten as a whole, so verdicts are short. Details are in the host's log.
MOST_OF_VERDICT = 2000
# A run that succeeded is longer only for its notes and facts.
MOST_OF_SUCCESS = 500


def one_line(value):
    return json.dumps(value, separators=(",", ":"))


# What a reader takes for granted: components/host/verdict.ts.
ASSUMED = [("outcome", "ok"), ("outcome", "failed"), ("notes", [])]


def told(step, keys):
    """Of a step that changed something the name: the log has the rest."""
    if step["status"] == "changed":
        return step["name"]
    return {"name": step["name"]} if step["status"] == "ok" else {key: step[key] for key in keys if key in step}


def brief(verdict, most):
    """Where it is longer, without steps that were in order, then without the others' errors if the verdict has one."""
    verdict = dict(item for item in verdict.items() if item not in ASSUMED)
    whole = "name", "status", "error"
    faults = [step for step in verdict["steps"] if step["status"] != "ok"]
    for steps, keys in (verdict["steps"], whole), (faults, whole), (faults, whole[:2] if "error" in verdict else whole):
        verdict["steps"] = [told(step, keys) for step in steps]
        if len(one_line(verdict)) <= most:
            break
    return verdict


# Pulumi's command hangs on lines of 64 KiB or more.
LONGEST_VERDICT = 60000


def fitted_verdict(verdict: dict, most: int) -> dict:
    """Shortens the prose until the verdict has about `most` bytes. Its own error stays long enough to be of use."""
    fitted = verdict
    for limit in (1000, 300, 100, 40, 12):
        if len(one_line(fitted)) > most:
            fitted = shortened(verdict, limit)
            fitted.update(shortened({"error": verdict["error"]}, max(limit, 300)) if "error" in verdict else {})
    if len(one_line(fitted)) > LONGEST_VERDICT:
        return {"phase": verdict["phase"], "ok": False, "error": "the verdict has more than %d bytes; see %s" % (LONGEST_VERDICT, AGENT_LOG)}
    return fitted


# Facts do not pass through Pulumi. The controller reads a little more than this: components/host/verdict.ts.
MOST_OF_FACTS = 2 << 20
# These parts of the facts are only shown to people. They are left out in this order.
OPTIONAL_FACTS = ("installed", "work", "unmanaged")


def fitted_facts(facts: dict) -> dict:
    """Returns whole facts, or else leaves out optional parts and names them in `omitted`, or else only an error."""
    fitted = dict(facts)
    for name in OPTIONAL_FACTS:
        if len(one_line(fitted)) <= MOST_OF_FACTS:
            return fitted
        if fitted.pop(name, None):
            fitted["omitted"] = [*fitted.get("omitted", []), name]
    if len(one_line(fitted)) <= MOST_OF_FACTS:
        return fitted
    largest = max(fitted, key=lambda name: len(one_line(fitted[name])))
    return {"error": "they have more than %d MiB, and their largest part is `%s`" % (MOST_OF_FACTS >> 20, largest)}


def reply_with(stream, value, most=LONGEST_VERDICT):
    """Sends one line: a verdict that should have at most `most` bytes, or a probe's facts."""
    line = one_line(fitted_verdict(value, most) if "phase" in value else fitted_facts(value))
    try:
        stream.write(line + "\n")
        stream.flush()
    except OSError:
        say("the controller disconnected before the verdict")
