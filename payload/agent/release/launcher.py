"""`current/run`, which every supervisor starts. It execs the daemon that release.json describes."""
from agent.paths import BASE, PYTHON, SECRET_ENV, SWITCH, SWITCH_JOURNAL, SWITCH_TRIAL, VENV, VENV_RECORD
from agent.release.daemon_env import ABOUT_MACHINE, SECRET_WORDS
from agent.services import descent, job_score, oom
from agent.system import causes, files, mounts

# Daemons from before 21 January 2026 refuse this flag, so it is only used if the checkout's sources contain it.
NEWER_FLAG = "--ignore-supervisor"
# The daemon's cache of its peers' tailnet addresses. With a path forwarder, 8770 is closed there, but the leader would
# ask the voters for its lease at those addresses only.
REGISTRY = "logs/p2p_orchestrator/dynamic_registry.json"
BEGINNING = """\
#!%s -IB
# Managed by p2p-fleet. The values of release.json arrive as data: no shell and no unit's quoting is between.
import json, os, resource
with open(os.path.join(os.path.dirname(os.path.abspath(__file__)), 'release.json')) as stream:
    launch = json.load(stream)['launch']
hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
resource.setrlimit(resource.RLIMIT_NOFILE, (hard if 0 <= hard < 65536 else 65536, hard))
os.chdir(launch['workingDirectory'])
""" % PYTHON
COMMAND_LINE = """\
import glob
sources = glob.glob('scripts/p2p_orchestrator.py') + glob.glob('scripts/p2p/**/*.py', recursive=True)
known = any(%r in open(path, 'rb').read() for path in sources)
argv = [word for word in launch['argv'] if known or word != %r]
if %r in launch['environment'].get('PATH', '').split(':'):
    notes = %r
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
""" % (NEWER_FLAG.encode(), NEWER_FLAG, BASE + "/no-tailscale", REGISTRY)
# The third version did not know the journal of a switch.
FORMAT_3 = BEGINNING.replace("    launch = json.load(stream)['launch']", "    release = json.load(stream)\nlaunch = release['launch']") + COMMAND_LINE + """\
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
""" % {
    "record": VENV + VENV_RECORD, "allowed": ABOUT_MACHINE, "secret": SECRET_WORDS, "bin": VENV + "/bin:", "secrets": SECRET_ENV,
}
# In sh, because the venv may be half switched. The daemon's user is the login user, who is root or has sudo. flock ends with 1
# while an agent expects this start; where there is no flock, the agent's copy finds the same.
RECOVERY = """\
if [ -e %(journal)s ]; then
  flock -sn %(trial)s true 2>/dev/null
  [ $? = 1 ] || said=$(sh %(switch)s/start.sh recover </dev/null)
  case $said in
  "" | *'"ok":true'*) ;;
  *) [ ! -e %(journal)s ] || { echo "error: an interrupted switch of releases could not be undone: $said" >&2; exit 1; } ;;
  esac
fi
""" % {"journal": SWITCH_JOURNAL, "trial": SWITCH_TRIAL, "switch": SWITCH}
# The fourth version left the out-of-memory score as it was inherited.
FORMAT_4 = """\
#!/bin/sh
# Managed by p2p-fleet. sh runs the lines up to `exec`, which are a string to Python.
''':'
said=
%sexec %s -IB "$0"
'''
""" % (RECOVERY, PYTHON) + FORMAT_3.partition("\n")[2]
# The fifth version waited for no mount, and left the jobs of a crashed daemon running.
FORMAT_5 = FORMAT_4.replace("exec %s " % PYTHON, "%s\nexec %s " % (oom.RAISE, PYTHON))
# The second version knew only the variables that its supervisor had.
FORMAT_2 = BEGINNING + """\
machine = {name: value for name, value in os.environ.items() if name.startswith(('CUDA_', 'LD_LIBRARY_PATH', 'NVIDIA_', 'RUNPOD_POD_ID', 'VAST_CONTAINERLABEL'))}
""" + COMMAND_LINE + "os.execve(argv[0], argv, {**machine, **launch['environment']})\n"
# The first version of the agent passed on the supervisor's whole environment.
FORMAT_1 = BEGINNING + "os.execve(launch['argv'][0], launch['argv'], {**os.environ, **launch['environment']})\n"
EARLIER = (FORMAT_1, FORMAT_2, FORMAT_3, FORMAT_4, FORMAT_5)
FUTURE = "from __future__ import annotations\n"
BEFORE_START = """\
set_own_score(release.get('manager'))
if release.get('manager') in ('supervisord', 'own'):
    end_orphans()
    mark(os.getpid(), os.getpid())
wait_for_mounts(launch['workingDirectory'])
"""
# macOS has no flock, and its daemon's user may have no sudo with which to ask the agent.
FLOCK = """command -v flock >/dev/null || flock() { %s -ISc "import fcntl; fcntl.flock(0, fcntl.LOCK_SH | fcntl.LOCK_NB)" <"$2"; }""" % PYTHON
CHECKSUM = "# sha256: "


def with_checksum(text: str) -> str:
    return "%s%s%s\n" % (text, CHECKSUM, files.sha(text.encode()))


def render() -> str:
    """Returns the launcher. It contains the modules that it uses, so that a start depends on no other file of ours."""
    sources = [module.__loader__.get_source(module.__name__).replace(FUTURE, "") for module in (descent, job_score, mounts)]
    text = FORMAT_4.replace("said=\n", causes.LOG_START + "\n" + FLOCK + "\nsaid=\n").replace("os.chdir(", BEFORE_START + "os.chdir(")
    return with_checksum(text.replace("\n'''\n", "\n'''\n" + "\n\n".join([FUTURE, *sources, ""])))


def other_versions(path: str) -> tuple:
    """Returns the texts that are no edits by hand. From the sixth version on, the file's checksum shows that."""
    text = files.text_of(path)
    return EARLIER + ((text,) if text != TEXT and text == with_checksum(text.rpartition(CHECKSUM)[0]) else ())


TEXT = render()
