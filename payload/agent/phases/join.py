"""Joins the tailnet: logs in if needed, applies the settings, and waits until the device is online."""
import os, shlex, time
from agent import state
from agent.journal import Failed, Held, Run, say
from agent.network import proxy
from agent.services import proxy_services
from agent.system.shell import must, run
from agent.tailnet import tailnet

READY_SECONDS = 60
CONTROL_SERVER = "https://controlplane.tailscale.com"
LOGGED_OUT = (None, "NoState", "NeedsLogin")
# `tailscale up` refuses to reset settings silently, and prints the full command that would keep them. It begins like this.
COMPLETE = "\ttailscale up "
JOIN_BY_HAND = ". Headscale takes tags only from the key: create a key with these tags, and run this on the host: %s up --reset --login-server=%s --auth-key=KEY"
LOCKED_OUT = "tailnet lock shuts the new device out until it is signed; `tailscale lock status` on the host prints the command for that"


def join(run_, spec):
    """`key` is null where no login is needed."""
    run_.node = spec["node"]
    found = []
    if not run_.step("tailscaled", lambda: found.append(wait(answers, READY_SECONDS))):
        return blame_proxy(run_, spec)
    before = found[0]
    spec = as_wanted(spec, before)
    needs_login = before["backend"] in LOGGED_OUT or wrong(before, spec)
    if needs_login or differs(before, spec):
        if not run_.step("login" if needs_login else "settings", log_in, spec, before, needs_login):
            return blame_proxy(run_, spec)
    # A device that the team has joined stays theirs, also when we log it in again to tag it.
    is_new = needs_login and (before["ours"] or before["backend"] in LOGGED_OUT and not spec.get("ownLogin"))
    if not run_.step("device", confirm, spec, run_, is_new):
        blame_proxy(run_, spec)


def as_wanted(spec: dict, device: dict) -> dict:
    """Returns the spec with the present values of whatever the team's own device keeps."""
    if spec.get("keepsName") and device["hostname"]:
        spec = dict(spec, hostname=device["hostname"])
    return dict(spec, tags=None, loginServer=None) if spec.get("ownLogin") == "keep" else spec


def blame_proxy(run_: Run, spec: dict) -> None:
    proxy.explain(run_, proxy_services.installed("tailscaled"), spec["loginServer"] or CONTROL_SERVER)


def answers():
    """Facts, as soon as tailscaled has left its starting state."""
    told = tailnet.fact()
    settled = told and told["backend"] not in (None, "NoState", "Starting")
    return told if settled else None


def wrong(told, spec):
    """Differences that only a new login can fix."""
    server = spec["loginServer"]
    return told["backend"] == "Running" and (has_other_tags(told, spec) or (server is not None and told["loginServer"] != server))


def has_other_tags(told: dict, spec: dict) -> bool:
    return spec["tags"] is not None and told["tags"] != sorted(spec["tags"])


def differs(told, spec):
    # The DNS setting of the system's own tailscaled is left to its owner.
    return told["backend"] != "Running" or told["hostname"] != spec["hostname"] or told["ours"] and told["acceptDns"] != spec["acceptDns"]


def wait(look, seconds):
    """Polls `look` until it returns a value."""
    end, told = time.monotonic() + seconds, None
    while True:
        told = look()
        if told:
            return told
        if time.monotonic() >= end:
            now = tailnet.fact()
            raise Failed("tailscaled %s" % ("is not installed" if not now else now["error"] or "stays %s" % now["backend"]))
        time.sleep(0.5)


def log_in(spec, before, needs_login):
    key = spec.get("key")
    if needs_login and not key:
        raise Held("logged out, and there is no auth key to log in with")
    client = [tailnet.cli(), "--socket=" + tailnet.SOCKET]
    names = ["--hostname=" + spec["hostname"]]
    names += ["--accept-dns=" + ("true" if spec["acceptDns"] else "false")] if before.get("ours", True) else []
    if not needs_login and before["backend"] == "Running":
        # All other settings stay: the tailscaled may not be ours.
        must(client + ["set"] + names, timeout=30)
        return "other settings", " ".join(names)
    argv = client + ["up", "--timeout=60s"] + names
    # A tailscaled of the system that was only stopped is started with its old settings.
    argv += ["--advertise-tags=" + ",".join(spec["tags"])] if needs_login or before.get("ours", True) else []
    argv += ["--login-server=" + spec["loginServer"]] if spec["loginServer"] else []
    argv += ["--force-reauth"] if needs_login and before["backend"] == "Running" else []
    code, output = up(argv, key if needs_login else None)
    others = other_settings(argv, output) if code else []
    if others:
        code, output = up(argv + others, key if needs_login else None)
    if code and spec["loginServer"] and "requested tags" in output:
        raise Failed(reason(output, code) + JOIN_BY_HAND % (client[0], spec["loginServer"]))
    if code:
        raise Failed(reason(output, code))
    return before["backend"] or "none", "Running"


def up(argv, key):
    """Returns (exit code, output without the key)."""
    handle = None if key is None else key_handle(key)
    try:
        flags, handles = ([], []) if handle is None else (["--auth-key=file:/dev/fd/%d" % handle], [handle])
        code, output = run(argv + flags, timeout=90, quiet=True, pass_fds=handles)
    finally:
        if handle is not None:
            os.close(handle)
    output = output.replace(key, "[key]") if key else output
    say("tailscale up ->", code, "\n" + output[-2000:])
    return code, output


def other_settings(argv, output):
    """
    Flags that keep the device's other settings (Tailscale SSH, routes, exit node …). Where the command would reset one,
    `tailscale up` changes nothing and prints them.
    """
    line = next((line for line in output.splitlines() if line.startswith(COMPLETE)), "")
    given = {word.partition("=")[0] for word in argv} | {"--auth-key"}
    return [word for word in shlex.split(line)[2:] if word.partition("=")[0] not in given]


def reason(output, code):
    """The most useful line of `tailscale up`'s output."""
    from agent.system import redaction
    lines = [line.strip() for line in redaction.redact(output).splitlines() if line.strip()]
    told = [line.replace("backend error: ", "") for line in lines if "backend error" in line or "invalid" in line or "limit" in line]
    if code == 124 or any("timeout" in line.lower() or "deadline" in line for line in lines[-1:]):
        return "the control server did not accept the login within 60 s: %s" % (told or lines or ["no answer"])[-1][:300]
    return (told or lines or ["tailscale up ended with %d" % code])[-1][:400]


def key_handle(key):
    """An unnamed file, so that no key stays on the disk even if this process is killed."""
    try:
        handle = os.memfd_create("key")
    except (AttributeError, OSError):
        # Old Python or kernel. A pipe can only be read once, which is enough.
        handle, end = os.pipe()
        os.write(end, key.encode())
        os.close(end)
    else:
        os.write(handle, key.encode())
    return handle


def confirm(spec, run_, is_new):
    """Waits until the device is online in the tailnet and has its tags."""
    def there():
        told = tailnet.fact()
        return told if told and told["backend"] in ("Running", "NeedsMachineAuth") and (told["online"] or told["backend"] == "NeedsMachineAuth") else None
    told = wait(there, READY_SECONDS)
    if told["backend"] == "NeedsMachineAuth":
        raise Failed("the device waits for approval in the tailnet's admin console")
    memory = {"nodeId": told["nodeId"], "login": is_new or state.load()["tailnet"].get("login", False)}
    state.update(tailnet=memory)
    run_.more["tailnet"] = {key: told[key] for key in ("nodeId", "name", "addresses", "tags", "keyExpiry")}
    if any("locked out" in line for line in told["health"]):
        run_.note(LOCKED_OUT)
    if has_other_tags(told, spec):
        raise Failed("the device has the tags %s instead of %s" % (",".join(told["tags"]) or "none", ",".join(sorted(spec["tags"]))))
    return None
