"""Runs programs, never through a shell; what they print goes to the log."""
import os, pwd, select, time
from agent.journal import Failed, say
from agent.system import causes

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


def account(name):
    try:
        return pwd.getpwnam(name)
    except KeyError:
        raise Failed("user %s does not exist here" % name)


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


def spawn_as(entry: pwd.struct_passwd, path: str, argv: list, env: dict, output: int) -> int:
    """posix_spawn cannot change the user."""
    pid = os.fork()
    if pid == 0:
        try:
            for source, target in ((os.open(os.devnull, os.O_RDONLY), 0), (output, 1), (output, 2)):
                os.dup2(source, target)
            become(entry)
            os.execve(path, argv, env)
        finally:
            os._exit(127)
    return pid


def look(argv, timeout, env, entry=None):
    """Like `run` for a program that gets no input. To load `subprocess` takes longer than most of them run."""
    places = [argv[0]] if argv[0].startswith("/") else [folder + "/" + argv[0] for folder in env["PATH"].split(":")]
    path = next((path for path in places if os.access(path, os.X_OK)), None)
    if path is None:
        return 127, b"there is no " + argv[0].encode()
    source, target = os.pipe()
    actions = [(os.POSIX_SPAWN_OPEN, 0, os.devnull, os.O_RDONLY, 0)] + [(os.POSIX_SPAWN_DUP2, target, end) for end in (1, 2)]
    end, output, part = time.monotonic() + timeout, b"", b"-"
    with open(source, "rb", 0) as stream:
        try:
            # Python ignores SIGPIPE (13) and SIGXFSZ (25); other programs should not.
            pid = spawn_as(entry, path, argv, env, target) if entry else os.posix_spawn(path, argv, env, file_actions=actions, setsigdef=[13, 25])
        finally:
            os.close(target)
        while part and select.select([stream], [], [], max(0, end - time.monotonic()))[0]:
            part = stream.read(1 << 16)
            output += part
        if part:
            os.kill(pid, 9)
        status = os.waitpid(pid, 0)[1]
    return (124, output + b"\nout of time") if part else (-(status & 127) or status >> 8, output)


def run(argv, timeout=120, user=None, cwd="/", env=None, stdin=None, quiet=False, pass_fds=()):
    """(exit code, output of both streams). 127 when there is no such program, 124 out of time."""
    if quiet and not (user or stdin or pass_fds) and hasattr(os, "posix_spawn"):
        code, output = look(argv, timeout, env or environment())
        return code, output.decode("utf-8", "replace")
    import subprocess
    entry = account(user) if user and user != "root" and os.geteuid() == 0 else None
    if entry:
        env = dict(env or environment(), HOME=entry.pw_dir, USER=user, LOGNAME=user)
    try:
        done = subprocess.run(
            argv, stdin=None if stdin else subprocess.DEVNULL, input=stdin, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, timeout=timeout, cwd=cwd, env=env or environment(),
            preexec_fn=entry and (lambda: become(entry)), pass_fds=pass_fds,
        )
        code, output = done.returncode, done.stdout
    except subprocess.TimeoutExpired as error:
        code, output = 124, (error.stdout or b"") + b"\nout of time"
    except OSError as error:
        code, output = 127, str(error).encode()
    except subprocess.SubprocessError:
        code, output = 127, ("no program can be started as %s" % user).encode()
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
    from agent.logs import redaction
    output = redaction.redact(output)
    lines = [line.strip() for line in output.splitlines() if line.strip()]
    told = [line for line in lines if line.startswith(("ERROR:", "E:", "fatal:", "error:")) or ": Error: " in line]
    reasons = [line for line in lines if not line.startswith("See ")]
    error = None if told or lines[-1:] == ["out of time"] else causes.error_in(causes.lines_of(output), causes.PLAIN)
    return (error or (told or reasons or lines or [""])[-1])[:400]
