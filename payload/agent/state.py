"""The agent's records on the host, above all of what was there before us."""
import fcntl, json, os, time
from agent.journal import Failed
from agent.paths import BASE, STATE
from forwarder import atomic

FILE = STATE + "/state.json"
EMPTY = {"originals": {}, "dirs": [], "packages": [], "secrets": {}, "placed": {}, "takeover": [], "tailnet": {}, "good": None, "lastRun": None, "machine": {}, "doubtful": None, "searchPath": []}


def load():
    empty = {key: None if value is None else value.copy() for key, value in EMPTY.items()}
    try:
        with open(FILE, "rb", 0) as stream:
            return dict(empty, **json.load(stream))
    except (OSError, ValueError):
        return empty


def save(state):
    os.makedirs(STATE, mode=0o700, exist_ok=True)
    aside = FILE + ".new"
    with open(os.open(aside, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as stream:
        stream.write(json.dumps(state, sort_keys=True))
    atomic.publish(aside, FILE)


def update(**values):
    state = load()
    state.update(values)
    save(state)


def is_locked() -> bool:
    """Tells whether a run is at work on this host."""
    try:
        with open(STATE + "/lock", "rb") as stream:
            fcntl.flock(stream, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False


def lock(seconds=120):
    """Allows one run at a time on a host. The kernel releases the lock when the process ends."""
    above = os.path.dirname(BASE)
    made = not os.path.isdir(above)
    os.makedirs(STATE, mode=0o700, exist_ok=True)
    if made:
        update(dirs=[above])
    handle = os.open(STATE + "/lock", os.O_RDWR | os.O_CREAT, 0o600)
    for _ in range(seconds * 5):
        try:
            fcntl.flock(handle, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return handle
        except OSError:
            time.sleep(0.2)
    raise Failed("another run on this host did not end within %d s" % seconds)
