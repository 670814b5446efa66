"""Listening sockets and their processes, from the kernel's tables."""
import os, socket, struct
from agent.machine.inspection import argv_of, quiet_read
from agent.macos import IS_MAC, process_table
from agent.system.files import text_of


def address_of(text):
    host, port = text.split(":")
    # The kernel prints each 32-bit word as a number of its own byte order.
    packed = b"".join(struct.pack("=I", int(host[i:i + 8], 16)) for i in range(0, len(host), 8))
    return socket.inet_ntop(socket.AF_INET if len(host) == 8 else socket.AF_INET6, packed), int(port, 16)


# linux/netlink.h, linux/sock_diag.h and linux/inet_diag.h
ASK_ALL, SOCK_DIAG, BY_FAMILY, DONE, LISTEN = 0x301, 4, 20, 3, 10


def asked(family):
    """The same as `told_by_tables` for one family. @raises OSError, ValueError where the kernel does not answer"""
    link, found = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, SOCK_DIAG), []
    try:
        link.settimeout(5)
        link.sendall(struct.pack("=IHHII", 72, BY_FAMILY, ASK_ALL, 1, 0) + struct.pack("=BBBxI48x", family, socket.IPPROTO_TCP, 0, 1 << LISTEN))
        while True:
            data = link.recv(1 << 16)
            while data:
                length, kind = struct.unpack_from("=IH", data)
                if kind == DONE:
                    return found
                if kind != BY_FAMILY:
                    raise ValueError("the kernel has no such table")
                port, = struct.unpack_from("!H", data, 20)
                packed = data[24:28 if family == socket.AF_INET else 40]
                found.append((socket.inet_ntop(family, packed), port, str(struct.unpack_from("=I", data, 84)[0])))
                data = data[length + 3 & ~3:]
    finally:
        link.close()


def listeners():
    """
    (address, port, inode) of listening TCP sockets. The kernel looks through all places for connections to print its tables,
    which takes it longer the more memory a host has, so it is asked for the listening ones only. On macOS, a process ID takes the place of the inode.
    """
    if IS_MAC:
        return process_table.listeners()
    try:
        return asked(socket.AF_INET) + asked(socket.AF_INET6)
    except (AttributeError, OSError, ValueError):
        return told_by_tables()


def told_by_tables():
    found = []
    for table in ("/proc/net/tcp", "/proc/net/tcp6"):
        try:
            lines = text_of(table).splitlines()[1:]
        except OSError:
            continue
        for line in lines:
            fields = line.split()
            if fields[3] == "0A":
                found.append(address_of(fields[1]) + (fields[9],))
    return found


def holders(port, known=None):
    """
    IDs of the processes that hold the port; None for one that is not visible from here.
    @param known a result of `listeners` from a moment ago
    """
    if IS_MAC:
        return sorted({pid for _, held, pid in (listeners() if known is None else known) if held == port})
    inodes = {"socket:[%s]" % inode for _, held, inode in (listeners() if known is None else known) if held == port}
    pids, seen = set(), set()
    for name in os.listdir("/proc") if inodes else []:
        if not name.isdigit():
            continue
        try:
            for handle in os.listdir("/proc/%s/fd" % name):
                try:
                    target = os.readlink("/proc/%s/fd/%s" % (name, handle))
                except FileNotFoundError:
                    # A busy process closes connections all the time; its other sockets still count.
                    continue
                if target in inodes:
                    pids.add(int(name))
                    seen.add(target)
        except OSError:
            continue
    return sorted(pids) + [None] * bool(inodes - seen)


def has_unlisted_holder(address: str, port: int, known: list) -> bool:
    """Tells whether a program accepts connections that is not among `known`. Without root, a Mac lists only the user's own."""
    def is_listed(found: list) -> bool:
        return any(held == port and host in (address, "0.0.0.0") for host, held, _ in found)

    if not IS_MAC or is_listed(known):
        return False
    try:
        socket.create_connection((address, port), 1).close()
    except OSError:
        return False
    # The daemon may have opened its port just now.
    return not is_listed(listeners())


def unit_of(pid):
    """The systemd unit a process belongs to, or None."""
    for line in (quiet_read("/proc/%d/cgroup" % pid) or b"").decode().splitlines():
        for part in reversed(line.split(":", 2)[-1].split("/")):
            if part.endswith((".service", ".scope")) and not part.startswith(("user@", "init.scope")):
                return part
    return None


def name_of(pid):
    """Describes a process so that a person can find it: `old.service (pid 12, python3 p2p.py)`."""
    if pid is None:
        return "a process that is not visible from here"
    argv = argv_of(pid)
    # Arguments may contain secrets; the program's and the script's names do not.
    words = " ".join([os.path.basename(argv[0]) or "?"] + [os.path.basename(word) for word in argv[1:3] if word and not word.startswith("-")][:1])
    unit = unit_of(pid)
    return "%spid %d (%s)" % (unit + ", " if unit else "", pid, words)
