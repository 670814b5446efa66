"""Switches the release, restarts the daemon if anything that it was started from has changed, and waits for health."""
import os, time
import competitors, files, health, host_keys, ports, release, runtime_switch, services, state
from journal import Failed, say


class Blocked(Failed):
    """Another process holds the port."""


def port_is_free_or_ours(service, port):
    # While its manager is starting the daemon, its pid is not reported yet, so the process seems to belong to no service.
    for pause in (1, 2, 0):
        foreign = health.foreign_holders(service, port)
        if not foreign:
            return
        time.sleep(pause)
    raise Blocked("port %d: blocked by %s" % (port, ", ".join(map(ports.name_of, foreign))))


def put_in_place(digest, content, service):
    """Puts the link, the files and the service's text in place. Returns (changed, detail)."""
    say("switching to", digest)
    results = [release.switch(digest), release.put_files(content), service.install(content["service"])]
    return next((result for result in results if result), None)


def bring_up(run, name, digest, content, spec, service, force):
    """One attempt; True when the daemon became healthy. A daemon that is in order is not restarted."""
    where = (service, spec["node"], spec["health"]["address"], spec["health"]["port"])
    was = service.fact() or {}
    before = release.current()
    again = force or not release.starts_alike(digest, before) or release.runs(before, was.get("pid")) is False
    again = again or tampered_since(was.get("startedAt"), service, content["service"])
    if not run.step(name + " files", put_in_place, digest, content, service):
        return False

    def restart():
        if not again and health.lasting_fault(*where) is None:
            return None
        service.restart()
        return was.get("detail", "absent"), "restarted"

    if not run.step(name + " restart", restart):
        return False
    return run.steps[-1]["status"] == "ok" or run.step(name + " health", health.wait, *where, spec["health"]["deadlineSeconds"])


def tampered_since(begun, service, text):
    """True when the process may have been started from a service file with manual edits."""
    if not begun:
        return False
    path = service.path
    if path and os.path.exists(path) and files.text_of(path) != text and os.path.getmtime(path) <= begun:
        return True
    return any(os.lstat(path).st_mtime <= begun for path in service.overrides())


def activate(run, spec):
    digest, content = spec["digest"], spec["release"]
    run.more["release"] = release.current() or ""
    service = services.of(content["manager"], content["startScript"])
    if spec["takeover"]:
        run.step("old managers", competitors.take_over)
    else:
        for one in competitors.find():
            run.note("competes: %(kind)s %(id)s (%(detail)s)" % one)
    if not run.step("port", port_is_free_or_ours, service, spec["health"]["port"]):
        run.outcome = "blocked"
        return
    if not run.step("release", release.store, digest, content):
        return
    before, good = release.current(), state.load()["good"]
    fallback = next((one for one in (good, before) if one and one != digest and release.intact(one)), None)
    if runtime_switch.is_pending() and not run.step("venv", runtime_switch.switch):
        return
    has_new_venv = runtime_switch.is_unconfirmed()
    if bring_up(run, "service", digest, content, spec, service, has_new_venv):
        state.update(good=digest)
        runtime_switch.confirm()
        run.step("old releases", release.prune, {digest, before, good})
        run.step("old tokens", release.forget_tokens, content)
    elif has_new_venv and run.step("rollback venv", runtime_switch.switch_back):
        roll_back(run, digest if before == digest else fallback or digest, spec, service)
    elif before != digest and fallback:
        roll_back(run, fallback, spec, service)
    run.more["release"] = release.current() or ""
    # A start script that this run has made must restore the host keys too.
    run.step("ssh host keys", host_keys.keep, spec["node"])
    fact = service.fact()
    if fact and not fact["enabled"]:
        run.note("not started at boot: " + (fact["boot"] or "this container runs no start script known to us"))


def roll_back(run, digest, spec, service):
    """Rolls back to the previous release; if that fails too, its error is reported with the first one."""
    first, run.error = run.error, None
    content = release.load(digest)
    done = bring_up(run, "rollback", digest, content, spec, service, True)
    run.more["rollback"] = {"to": digest, "ok": done}
    if not done:
        run.more["rollback"]["error"] = run.error
    run.error, run.outcome = first, "rolled-back" if done else "failed"
