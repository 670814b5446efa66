"""`current/run`, which every supervisor starts. It execs the daemon that release.json describes."""
from agent.paths import BASE, PYTHON, SECRET_ENV, SWITCH, SWITCH_JOURNAL, SWITCH_TRIAL, VENV, VENV_RECORD
from agent.release import preferred_leader
from agent.release.daemon_env import ABOUT_MACHINE, SECRET_WORDS
from agent.system import causes, descent, files, job_score, mounts

# Daemons from before 21 January 2026 refuse this flag, so it is only used if the checkout's sources contain it.
NEWER_FLAG = "--ignore-supervisor"
# The daemon's cache of its peers' tailnet addresses. With a path forwarder, 8770 is closed there, but the leader would
# ask the voters for its lease at those addresses only.
REGISTRY = "logs/p2p_orchestrator/dynamic_registry.json"
# The first lines are sh, because the venv may be half switched. The daemon's user is the login user, who is root or has sudo.
# flock ends with 1 while an agent expects this start. macOS has no flock, and its daemon's user may have no sudo with which
# to ask the agent.
TEMPLATE = """\
#!/bin/sh
# Managed by p2p-fleet. sh runs the lines up to `exec`, which are a string to Python.
''':'
%(log_start)s
command -v flock >/dev/null || flock() { %(python)s -ISc "import fcntl; fcntl.flock(0, fcntl.LOCK_SH | fcntl.LOCK_NB)" <"$2"; }
said=
if [ -e %(journal)s ]; then
  flock -sn %(trial)s true 2>/dev/null
  [ $? = 1 ] || said=$(sh %(switch)s/start.sh recover </dev/null)
  case $said in
  "" | *'"ok":true'*) ;;
  *) [ ! -e %(journal)s ] || { echo "error: an interrupted switch of releases could not be undone: $said" >&2; exit 1; } ;;
  esac
fi
exec %(python)s -IB "$0"
'''
%(modules)s# Managed by p2p-fleet. The values of release.json arrive as data: no shell and no unit's quoting is between.
import json, os, resource
with open(os.path.join(os.path.dirname(os.path.abspath(__file__)), 'release.json')) as stream:
    release = json.load(stream)
launch = release['launch']
hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
resource.setrlimit(resource.RLIMIT_NOFILE, (hard if 0 <= hard < 65536 else 65536, hard))
set_own_score(release.get('manager'))
if release.get('manager') in ('supervisord', 'own'):
    end_orphans()
    mark(os.getpid(), os.getpid())
wait_for_mounts(launch['workingDirectory'])
os.chdir(launch['workingDirectory'])
align_preferred_leader('config/distributed_hosts.yaml', launch['environment'], %(transfers)r)
import glob
sources = glob.glob('scripts/p2p_orchestrator.py') + glob.glob('scripts/p2p/**/*.py', recursive=True)
known = any(%(flag_bytes)r in open(path, 'rb').read() for path in sources)
argv = [word for word in launch['argv'] if known or word != %(flag)r]
if %(no_tailscale)r in launch['environment'].get('PATH', '').split(':'):
    notes = %(registry)r
    try:
        with open(notes) as stream:
            told = json.load(stream)
        for node in told['nodes'].values():
            node['tailscale_ip'] = None
        with open(notes + '.new', 'w') as stream:
            json.dump(told, stream, indent=2)
        os.replace(notes + '.new', notes)
    except (AttributeError, KeyError, OSError, TypeError, ValueError):
        # There are none, or the daemon could not read them either.
        pass
try:
    with open(%(record)r) as stream:
        image = json.load(stream)['environment']
except (KeyError, OSError, ValueError):
    image = {}
machine = {name: value for name, value in os.environ.items() if name.startswith(%(allowed)r) and not any(word in name for word in %(secret)r)}
# A container may get other GPUs at its next start, so its own variables override the recorded ones, except for search paths.
environment = {**image, **machine, **{name: image[name] for name in image if name == 'LD_LIBRARY_PATH'}, **launch['environment']}
if 'PATH' in image:
    ours, venv, system = environment['PATH'].partition(%(bin)r)
    environment['PATH'] = ':'.join(dict.fromkeys((ours + venv + image['PATH'] + ':' + system).strip(':').split(':')))
for path in release.get('secrets', {}):
    if path.startswith(%(secrets)r):
        with open(path, 'rb') as stream:
            environment.update(json.load(stream))
os.execve(argv[0], argv, environment)
"""
# These are the SHA-256 digests of the five launchers that had no checksum yet.
EARLIER = (
    "d104cfc148a0178db6bfb810574f2ac8be47add42ed975c4a9e070e2094f1089",
    "173db7a4918f506c8fe17fae93cbe205caba5ea249cc67c877cc36d324ba2028",
    "a35b9a4bd6cbb1ff9195779c4efb2380e108a77c18a71f3edd4746e6b3905a67",
    "ed2fbba6a88f03e07588c04421d2a5045bcffa0f53195395b84ef8556928b745",
    "aa52d7c2909ae3e9d69e421ef49b6376d1fdc676f74582afb83151fa3c70a484",
)
FUTURE = "from __future__ import annotations\n"
CHECKSUM = "# sha256: "


def with_checksum(text: str) -> str:
    return "%s%s%s\n" % (text, CHECKSUM, files.sha(text.encode()))


def render() -> str:
    """Returns the launcher. It contains the modules that it uses, so that a start depends on no other file of ours."""
    sources = [module.__loader__.get_source(module.__name__).replace(FUTURE, "") for module in (descent, job_score, mounts, preferred_leader)]
    return with_checksum(TEMPLATE % {
        "log_start": causes.LOG_START, "python": PYTHON, "journal": SWITCH_JOURNAL, "trial": SWITCH_TRIAL, "switch": SWITCH,
        "modules": "\n\n".join([FUTURE, *sources, ""]),
        "flag": NEWER_FLAG, "flag_bytes": NEWER_FLAG.encode(), "no_tailscale": BASE + "/no-tailscale", "registry": REGISTRY,
        "record": VENV + VENV_RECORD, "allowed": ABOUT_MACHINE, "secret": SECRET_WORDS, "bin": VENV + "/bin:", "secrets": SECRET_ENV,
        "transfers": BASE + "/paths/transfers.json",
    })


def other_versions(path: str) -> tuple:
    """Returns the file's text if another version has written it. From the sixth version on, its checksum shows that."""
    text = files.text_of(path)
    is_unedited = text == with_checksum(text.rpartition(CHECKSUM)[0]) or files.sha(text.encode()) in EARLIER
    return (text,) if is_unedited and text != TEXT else ()


TEXT = render()
