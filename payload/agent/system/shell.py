"""Runs programs, never through a shell; what they print goes to the log."""
import os, pwd
from agent.journal import Failed, say
from agent.system import causes
from agent.system.accounts import account as account

PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
# No questions from package managers, and no restarts by needrestart, which often runs after them.
UNATTENDED = {"DEBIAN_FRONTEND": "noninteractive", "NEEDRESTART_SUSPEND": "1", "NEEDRESTART_MODE": "l"}


def environment(**more):
    """A clean environment, so that the login session does not influence programs."""
    env = {"PATH": PATH, "HOME": "/root", "LANG": "C.UTF-8", **UNATTENDED}
    for name in os.environ:
        if name.lower() in ("http_proxy", "https_proxy", "no_proxy"):
            env[name] = os.environ[name]
    env.update(more)
    return env


def with_group(call: "typing.Callable[[str, int], typing.Any]", entry: pwd.struct_passwd) -> "typing.Any":
    """Calls os.initgroups or os.getgrouplist. On macOS they take a signed number, and nobody's group is 4294967294."""
    try:
        return call(entry.pw_name, entry.pw_gid)
    except OverflowError:
        return call(entry.pw_name, entry.pw_gid - (1 << 32))


def become(entry):
    with_group(os.initgroups, entry)
    os.setgid(entry.pw_gid)
    os.setuid(entry.pw_uid)


def look(argv, timeout, env, entry=None, cwd="/", stdin=None, pass_fds=()):
    """Like `run`, but returns bytes, and logs nothing. `entry` is the account to run as."""
    import subprocess
    try:
        done = subprocess.run(
            argv, stdin=None if stdin else subprocess.DEVNULL, input=stdin, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, timeout=timeout, cwd=cwd, env=env,
            preexec_fn=entry and (lambda: become(entry)), pass_fds=pass_fds,
        )
        return done.returncode, done.stdout
    except subprocess.TimeoutExpired as error:
        return 124, (error.stdout or b"") + b"\nout of time"
    except OSError as error:
        return 127, str(error).encode()
    except subprocess.SubprocessError:
        return 127, ("no program can be started as %s" % entry.pw_name).encode()


def run(argv, timeout=120, user=None, cwd="/", env=None, stdin=None, quiet=False, pass_fds=()):
    """(exit code, output of both streams). 127 when there is no such program, 124 out of time."""
    entry = account(user) if user and user != "root" and os.geteuid() == 0 else None
    if entry:
        env = dict(env or environment(), HOME=entry.pw_dir, USER=user, LOGNAME=user)
    code, output = look(argv, timeout, env or environment(), entry, cwd, stdin, pass_fds)
    output = output.decode("utf-8", "replace")
    if not quiet:
        say("$", " ".join(argv)[:300], "->", code, "\n" + output[-4000:] if output.strip() else "")
    return code, output


def must(argv, **options):
    """Output of a program that has to succeed; otherwise raises Failed with its error message."""
    code, output = run(argv, **options)
    if code:
        ending = causes.killed_by(-code) if code < 0 else "exit %d" % code
        raise Failed("%s: %s: %s" % (os.path.basename(argv[0]), ending, last_words(output)))
    return output


def last_words(output):
    """The most useful line of the output: an error of pip, apt or nft, else another error, else the last line. systemctl ends with where to look."""
    from agent.system import redaction
    output = redaction.redact(output)
    lines = [line.strip() for line in output.splitlines() if line.strip()]
    told = [line for line in lines if line.startswith(("ERROR:", "E:", "fatal:", "error:")) or ": Error: " in line]
    reasons = [line for line in lines if not line.startswith("See ")]
    error = None if told or lines[-1:] == ["out of time"] else causes.error_in(causes.lines_of(output), causes.PLAIN)
    return (error or (told or reasons or lines or [""])[-1])[:400]
