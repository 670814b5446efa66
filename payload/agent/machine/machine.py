"""Identifies the machine. A disk that was copied, by a snapshot or an image, still has the identity of the original."""
from agent import state
from agent.machine import inspection
from agent.system import files

MACHINE_ID, INSTANCE_ID = "/etc/machine-id", "/var/lib/cloud/data/instance-id"
HARDWARE_ID = "/sys/class/dmi/id/product_uuid"
NODE_ID = "/etc/ringrift/node-id"
BOOT_ID = "/proc/sys/kernel/random/boot_id"
# cloud-init's placeholder where the provider gives no instance ID.
NO_INSTANCE = "iid-datasource-none"


def read(path):
    try:
        return files.text_of(path).strip().lower()
    except OSError:
        return ""


def boot_id() -> str:
    """Changes with every start of the kernel, but not of a container; empty where it cannot be read."""
    return str(read(BOOT_ID))


def start_id() -> str:
    """Identifies this start of the machine or container, by the boot ID and the start time of process 1."""
    began = read("/proc/1/stat").rpartition(") ")[2].split()[19:20]
    return "".join(line + "\n" for line in [boot_id(), *began] if line)


KNOWN = {}


def ids():
    """Available machine identifiers as {source: digest}. They do not change in a reboot."""
    if not KNOWN:
        KNOWN.update(find_ids())
    return KNOWN


def find_ids():
    found = {MACHINE_ID: read(MACHINE_ID), INSTANCE_ID: read(INSTANCE_ID).replace(NO_INSTANCE, "")}
    if inspection.is_container() or inspection.init() != "systemd":
        # Hardware IDs are those of the container's host and change when it moves; its runtime gives a container an ID.
        found["container"] = container_id(read("/proc/self/mountinfo"))
    else:
        found[HARDWARE_ID] = read(HARDWARE_ID)
    return {where: files.sha(value.encode())[:16] for where, value in found.items() if value}


def container_id(mounts):
    """The first name of 64 hex digits in a folder `containers`; empty where there is none."""
    names = [part.partition("/")[0] for part in mounts.split("containers/")[1:]]
    return next((name for name in names if len(name) == 64 and not name.strip("0123456789abcdef")), "")


def is_copy(node=""):
    """True on a machine that was made from another machine's disk. @param node this host's name in the inventory"""
    memory, here = state.load(), ids()
    known = memory["machine"]
    if not known and memory["lastRun"]:
        # The first version of the agent did not record the machine; there the node's name decides.
        return bool(node) and files.text_of(NODE_ID).strip() not in ("", node)
    return any(known[where] != here[where] for where in known.keys() & here.keys())


def remember():
    """Records that the state on this disk belongs to this machine."""
    memory, here, keys = state.load(), ids(), host_keys()
    if (memory["machine"], memory.get("hostKeys")) != (here, keys):
        state.update(machine=here, hostKeys=keys)


def host_keys():
    """Digest of the machine's SSH host keys."""
    return files.sha("".join(map(files.text_of, sorted(files.matching("/etc/ssh/ssh_host_*_key.pub")))).encode())[:16]


def shows_copied_keys():
    return state.load().get("hostKeys") == host_keys()
