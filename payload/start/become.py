"""
Makes this machine a node: `bundle` is what the fleet gave it, `node` its name. The commands are those that a run of the
stack sends over SSH; what they are told stands there for a machine without a name, and gets this one's.
"""
import base64, hashlib, json, os, subprocess, sys, time, zlib

LARGEST_NUMBER = (1 << 22) - 2
# As in components/features/credentials/urlCredentials/part.ts.
LOGINS = "/etc/ringrift/address-logins"
# The boot scripts of Vast.ai's own images run beside this program. They fill /workspace, and then start a supervisord.
IMAGE_BOOT = ("/opt/instance-tools/bin/entrypoint.sh", "/opt/instance-tools/bin/boot_")
IMAGE_BOOT_SECONDS = 900


def number_of(name):
    """As in hosts/plan/number.ts."""
    return int.from_bytes(hashlib.sha256(name.encode()).digest()[:4], "big") % LARGEST_NUMBER + 1


def loopback(number):
    return "127.%d.%d.%d" % (64 + (number >> 16), (number >> 8) & 255, number & 255)


def sha(text):
    return hashlib.sha256(text.encode()).hexdigest()


def renamed(value, names):
    """Every text in it with this container's name and address."""
    if isinstance(value, str):
        for before, after in names:
            value = value.replace(before, after)
        return value
    if isinstance(value, list):
        return [renamed(one, names) for one in value]
    return {renamed(key, names): renamed(one, names) for key, one in value.items()} if isinstance(value, dict) else value


def with_digests(files, contents):
    """Texts have changed with the name."""
    return [dict(one, digest=sha(one["text"] if "text" in one else contents[one["digest"]])) for one in files]


def with_itself(bundle, name):
    """The staged texts by the digests that they came with, and the node's number. @raises ValueError where that is another's"""
    fleet = json.loads(bundle["contents"][bundle["nodes"]])
    nodes = fleet["nodes"]
    number = nodes.get(name, {}).get("number") or number_of(name)
    other = next((other for other, one in nodes.items() if one["number"] == number and other != name), None)
    if other:
        raise ValueError("the number of %s is that of %s: add it to the inventory with another p2p_number" % (name, other))
    nodes.setdefault(name, {"number": number, "port": bundle["port"], "role": "guest"})
    # Until the inventory has it, no run tells it of later nodes; who answers at the entry does.
    fleet["learn"] = bool(fleet.get("entry"))
    return dict(bundle["contents"], **{bundle["nodes"]: json.dumps(fleet)}), number


def specs(bundle, manager, contents, names):
    """What each phase is told."""
    told = renamed(dict(bundle["specs"][manager], secrets=bundle["secrets"]), names)
    release = told["activate"]["release"]
    for spec in (told["prepare"], release):
        spec["files"] = with_digests(spec["files"], contents)
    told["activate"]["digest"] = sha(json.dumps(release, sort_keys=True, separators=(",", ":"), ensure_ascii=False))[:16]
    return told


def pack(text):
    return base64.b64encode(zlib.compress(text.encode())).decode()


def run(phase, command, text):
    """The agent's verdict. @raises RuntimeError in its words"""
    output = subprocess.run(["sh", "-c", command], input=text.encode(), stdout=subprocess.PIPE).stdout.decode("utf-8", "replace")
    verdict = json.loads((output.strip() or "{}").splitlines()[-1])
    print("%s: %s" % (phase, verdict.get("error", "ok")), flush=True)
    if not verdict.get("ok"):
        raise RuntimeError("%s failed: %s" % (phase, verdict.get("error")))
    return verdict


def init(agent):
    """What runs this container, by the agent's own word."""
    sys.path.insert(0, "/opt/ringrift-p2p/agent/" + agent)
    from agent.machine import inspection

    wait_for_image()
    return inspection.init()


def wait_for_image() -> None:
    """Waits while the image is about to start a supervisord. A later run would otherwise move the daemon to that one."""
    from agent.machine import inspection

    for second in range(IMAGE_BOOT_SECONDS):
        is_booting = any(word.startswith(IMAGE_BOOT) for _, argv in inspection.processes() for word in argv[:2])
        if not is_booting or inspection.init() != "none":
            return
        if second == 0:
            print("waiting for the image's supervisord", flush=True)
        time.sleep(1)


def remember_environment() -> None:
    """After `init`, which makes the agent's modules importable."""
    from agent.python import image

    image.remember_start()


def make_own_secrets(files: list) -> None:
    """A guest's cluster token never leaves it. It stays over a restart, because a running daemon keeps the one it read."""
    for one in files:
        if one.pop("source", None) == "own":
            try:
                with open(one["path"], encoding="ascii") as stream:
                    kept = stream.read().strip()
            except (OSError, ValueError):
                kept = ""
            one["content"] = kept or os.urandom(32).hex()


def become(bundle, name):
    nodes = json.loads(bundle["contents"][bundle["nodes"]])["nodes"]
    if name in nodes and os.path.exists("/opt/ringrift-p2p/current"):
        print("%s is in the inventory, and has its release: the stack's runs look after it" % name)
        return
    commands, agent = bundle["commands"], bundle["agent"]
    contents, number = with_itself(bundle, name)
    staged = {"digest": agent["digest"], "contents": {sha(text): pack(text) for text in contents.values()}}
    run("stage", commands["stage"], "%s\n%s\n" % (agent["packed"], json.dumps(staged)))
    told = specs(bundle, init(agent["digest"]), contents, [(bundle["placeholder"]["name"], name), (bundle["placeholder"]["loopback"], loopback(number))])
    remember_environment()
    make_own_secrets(told["secrets"]["files"])
    for one in told["secrets"]["files"]:
        if one["path"] == LOGINS:
            told["prepare"]["logins"] = json.loads(one["content"])
    armed = []
    for phase in ("prepare", "secrets", "activate"):
        armed += run(phase, commands[phase], json.dumps(told[phase])).get("armed") or []
    if armed:
        # Timers that undo what may lock a controller out. Nobody came in here, so nobody is to come back.
        run("disarm", commands["disarm"], json.dumps({"node": name, "names": armed}))
    print("%s is a node of the fleet" % name)


if "bundle" in globals():
    become(bundle, node)  # noqa: F821
