"""Restricts access to the daemon's ports, with a table or chains of our own beside the host's other firewalls."""
import errno, fcntl, json, os
from agent.firewall import forwarded_ports
from agent.firewall.firewall_rules import CHAIN, EARLIER_RESTORE, FOLDER, GUARD, JUMPS, KEPT, OPEN_PORT, OUT, RESTORE, TABLE, TIMER, UNCONFIRMED, clear_text, scripts
from agent.journal import Failed
from agent.machine import machine
from agent.paths import STATE
from agent.services import deadman, handover, services, undo
from agent.system import contents, files, packages
from agent.system.packages import which
from agent.system.shell import must, run as run_program
from forwarder import atomic

NAME = "ringrift-p2p-firewall"
NO_BACKEND = "neither nftables nor iptables works here; repair one of them, or set this host to off in p2p:firewall.hosts"
# These may flush all rules when they start, so ours are loaded after them. Later, `watch` restores ours.
OTHERS = "nftables.service iptables.service ip6tables.service netfilter-persistent.service ufw.service firewalld.service"
UNIT = """# Managed by p2p-fleet: edits are overwritten by the next run.
[Unit]
Description=Who may reach the P2P orchestrator's ports (p2p-fleet)
DefaultDependencies=no
After=local-fs.target systemd-modules-load.service %s
Wants=network-pre.target
Before=network-pre.target shutdown.target ringrift-p2p-node.service
Conflicts=shutdown.target
StartLimitIntervalSec=0

[Service]
ExecStartPre=%s/apply
ExecStart=%s/watch
ExecReload=%s/apply
Restart=always
RestartSec=5

[Install]
WantedBy=multi-user.target
""" % (OTHERS, FOLDER, FOLDER, FOLDER)
PROGRAM = """; Managed by p2p-fleet: edits are overwritten by the next run.
[program:%s]
command=%s/watch
environment=RINGRIFT_P2P_SERVICE="%s"
directory=/
priority=1
autorestart=true
startsecs=1
startretries=1000000
stopasgroup=true
stdout_logfile=NONE
stderr_logfile=NONE
""" % (NAME, FOLDER, NAME)


def may_change():
    """Whether we have CAP_NET_ADMIN (bit 12) in this network namespace; rented containers seldom have it."""
    rights = ("\n" + files.text_of("/proc/self/status")).partition("\nCapEff:")[2].split("\n")[0].strip()
    return bool(rights and int(rights, 16) >> 12 & 1) and owns_network()


def owns_network():
    """False in a rootless container that shares the host's network: its root has no rights there."""
    handle = os.open("/proc/self/ns/net", os.O_RDONLY)
    try:
        # NS_GET_USERNS: the owning user namespace; EPERM where that is a parent of ours (ioctl_ns(2)).
        os.close(fcntl.ioctl(handle, 0xB701))
    except OSError as error:
        return error.errno != errno.EPERM
    finally:
        os.close(handle)
    return True


def backend(quiet: bool = True):
    """
    The firewall backend that works here: nftables where both do, because there our rules cannot conflict with others.
    iptables is used only if it covers all address families of the host.
    """
    if which("nft") and run_program(["nft", "list", "tables"], quiet=quiet, timeout=10)[0] == 0:
        return "nft"
    return "iptables" if works("iptables") and (works("ip6tables") or not has_ipv6()) else None


def works(tool):
    return bool(which(tool + "-restore")) and run_program([tool, "-w", "5", "-S", "INPUT"], quiet=True, timeout=10)[0] == 0


def has_ipv6():
    """Whether the host has an IPv6 address besides the loopback's, over which others could connect."""
    try:
        lines = files.text_of("/proc/net/if_inet6").splitlines()
    except OSError:
        return False
    return any(line.split()[-1] != "lo" for line in lines)


def managers():
    """Other active firewalls. Ours only blocks, so the others must allow the ports as well."""
    found = []
    if "\nENABLED=yes" in "\n" + files.text_of("/etc/ufw/ufw.conf") and which("ufw"):
        found.append("ufw")
    if which("firewall-cmd") and run_program(["firewall-cmd", "--state"], quiet=True, timeout=10)[0] == 0:
        found.append("firewalld")
    return found


def live(kind):
    """Our rules as the kernel lists them, without counters; empty when there are none."""
    if kind == "nft":
        code, output = run_program(["nft", "-s", "list", "table", "inet", TABLE], quiet=True, timeout=10)
        return output if code == 0 else ""
    texts = []
    for tool in ("iptables", "ip6tables"):
        for chain in (CHAIN, GUARD, OUT):
            code, output = run_program([tool, "-w", "5", "-S", chain], quiet=True, timeout=10)
            texts.append(output if code == 0 else "")
        for kernels, ours in JUMPS:
            code, output = run_program([tool, "-w", "5", "-S", kernels, "1"], quiet=True, timeout=10)
            texts.append(output if code == 0 and ours in output else "")
    return "".join(texts)


def our_table() -> str:
    """Returns our table of nftables, or an empty text. A table also shows that nft works here, which saves a call."""
    return live("nft") if which("nft") else ""


def backend_and_rules():
    """Both, in one call where our table is there."""
    rules = our_table()
    kind = "nft" if rules else backend()
    return kind, live(kind) if kind == "iptables" else rules


def record():
    """What was applied last: backend, digest of the spec, and the rules as the kernel listed them then."""
    try:
        return json.loads(files.text_of(FOLDER + "/applied.json"))
    except ValueError:
        return None


def boot_service(manager, start_script):
    return services.of(manager, start_script, NAME)


def boot_text(manager):
    return UNIT if manager == "systemd" else PROGRAM


def files_in_place(spec, kind):
    return not os.path.exists(UNCONFIRMED) and all(files.text_of("%s/%s" % (FOLDER, name)).replace(EARLIER_RESTORE, RESTORE) == text for name, (text, _) in scripts(kind, spec).items())


def starts_at_boot(manager, start_script):
    service = boot_service(manager, start_script)
    if not service.path or files.text_of(service.path) != boot_text(manager):
        return False
    if manager == "systemd":
        now = service.show()
        return now.get("UnitFileState") == "enabled" and now.get("ActiveState") in ("active", "activating")
    # Our own supervisord starts the program when the daemon's start brings it up.
    return manager == "own" and not service.running() or (service.fact() or {}).get("state") in ("running", "starting")


def put_in_place(spec, kind, manager, start_script):
    for name in os.listdir(FOLDER) if os.path.isdir(FOLDER) else []:
        if name not in scripts(kind, spec) and name not in ("applied.json", "unconfirmed"):
            files.remove_tree("%s/%s" % (FOLDER, name))
    for name, (text, mode) in scripts(kind, spec).items():
        files.put("%s/%s" % (FOLDER, name), text, mode)
    service = boot_service(manager, start_script)
    service.install(boot_text(manager))
    handover.reclaim(service)
    if manager == "supervisord" or manager == "own" and service.running():
        service.command("update", NAME)


def undo_text(manager, start_script, is_sound):
    """sh text that restores the last confirmed rules; manual edits of our rules are not restored."""
    import shlex, shutil
    service = boot_service(manager, start_script)
    # An earlier run was interrupted: its backup has the rules that were confirmed last.
    if not (os.path.exists(UNCONFIRMED) and os.path.exists(KEPT + "/apply")):
        shutil.rmtree(KEPT, ignore_errors=True)
        files.make_dirs(STATE + "/undo")
        if is_sound:
            shutil.copytree(FOLDER, KEPT)
            atomic.flush_tree(KEPT)
    if os.path.exists(KEPT + "/apply"):
        folder = shlex.quote(FOLDER)
        return "%s/clear; %s; %s/apply" % (folder, RESTORE, folder)
    lines = ["%s/clear" % FOLDER, "rm -rf %s" % FOLDER]
    if service.path:
        lines += [service.stop_text(), "rm -f %s" % shlex.quote(service.path), service.forget_text()]
    return "\n".join(lines)


def is_here():
    return os.path.isdir(FOLDER) or any(service.path and os.path.exists(service.path) for service in services.here(NAME))


def confirm():
    """The controller has connected again: from now on the rules are loaded at boot, and after others flush all rules."""
    if not os.path.exists(UNCONFIRMED):
        return
    files.remove_tree(UNCONFIRMED)
    for service in services.here(NAME):
        if service.manager == "systemd":
            run_program(["systemctl", "restart", "--no-block", service.unit])
        elif service.path and os.path.exists(service.path) and service.status():
            service.call("restart", NAME, timeout=60)


def converge(run, spec, manager, start_script, mirror):
    if spec is None:
        if is_here():
            run.step("firewall", remove)
        return
    # After a failure, an older forwarder may still run, which would answer strangers.
    if "openPort" in spec and run.error and not os.path.exists("%s/%s" % (FOLDER, OPEN_PORT)):
        spec = {key: value for key, value in spec.items() if key != "openPort"}
    # Every probe reports that there is none, and which other firewalls are active.
    if may_change():
        run.step("firewall", apply, run, spec, manager, start_script, mirror)


def usable(mirror):
    """Returns (backend, what it leaves open). The log says why nft was passed over."""
    kind = backend(quiet=False)
    if kind is None:
        try:
            packages.install(["nftables"], mirror)
        except Failed:
            if not works("iptables"):
                raise
        kind = backend(quiet=False)
    if kind is None and works("iptables"):
        return "iptables", "IPv6 stays open: ip6tables does not work here, and nftables could not be installed"
    return kind, None


def apply(run, spec, manager, start_script, mirror):
    table = our_table()
    kind, left = ("nft", None) if table else usable(mirror)
    if kind is None:
        raise Failed(NO_BACKEND)
    before, now, digest = record(), table or live(kind), files.digest_of(spec)
    same = before and before["backend"] == kind and before["digest"] == digest and before["live"] == now
    result = None
    if not same or not files_in_place(spec, kind) or not starts_at_boot(manager, start_script):
        was = "absent" if not now else "as wanted" if same else "edited" if before and before["digest"] == digest else "outdated"
        is_sound = bool(before) and before["live"] == now != "" and not os.path.exists(UNCONFIRMED)
        text = undo_text(manager, start_script, is_sound)
        deadman.arm(TIMER, text, undo.SECONDS)
        run.more.setdefault("armed", []).append(TIMER)
        # From here on, `watch` restores nothing.
        files.put(UNCONFIRMED, machine.start_id())
        if before and before["backend"] != kind and os.path.exists(FOLDER + "/clear"):
            must([FOLDER + "/clear"])
        try:
            put_in_place(spec, kind, manager, start_script)
            must([FOLDER + "/apply", "now"])
        except Failed:
            # Rules that cannot be applied now must not be loaded at the next boot.
            run_program(["/bin/sh", "-c", text])
            raise
        told = {"backend": kind, "digest": digest, "live": live(kind)}
        files.put(FOLDER + "/applied.json", json.dumps(told, sort_keys=True) + "\n")
        closed = [str(port) for port in spec["ports"] if port != spec.get("openPort")]
        result = was, "ports %s closed to others (%s)" % (", ".join(closed), kind)
    if left:
        raise Failed(left)
    return result


def remove():
    """Removes our rules from the kernel and the disk, and the timer that would restore them."""
    kind, result = backend(), None
    try:
        deadman.disarm(TIMER)
    except Failed:
        # The timer has fired, or was lost.
        pass
    files.remove_tree(KEPT)
    # First, so that `watch` cannot restore the rules.
    files.remove_tree(FOLDER + "/apply")
    if os.path.exists(FOLDER + "/clear"):
        must([FOLDER + "/clear"])
        result = "present", "absent"
    for service in services.here(NAME):
        result = service.remove() or result
    if kind and live(kind):
        # The folder was deleted, so the rules are removed without its script.
        must(["/bin/sh", "-c", clear_text(kind)])
        result = "present", "absent"
        if live(kind):
            raise Failed("our rules could not be removed")
    return files.remove_tree(FOLDER) or result


def changes(spec, kind):
    """Lines that differ between the installed rules and the wanted ones."""
    texts = [(files.text_of("%s/%s" % (FOLDER, name)), text) for name, (text, _) in scripts(kind, spec).items() if name.startswith("rules.")]
    return "\n".join(contents.edits(old, new) for old, new in texts if old != new)


def forwarded() -> dict:
    """Returns `forwardedPorts` if a port of the applied rules is forwarded past them."""
    return forwarded_ports.fact((record() or {}).get("live", ""))


def facts(manager, start_script, wanted):
    """None where there are no rules of ours and none are wanted."""
    told, able = record(), may_change()
    if wanted is None and not is_here():
        return None
    kind, now = backend_and_rules() if able else (None, "")
    fact = {"able": able, "backend": kind, "digest": None, "boot": False, "edits": None, "managers": managers()}
    fact["state"] = "absent" if not now else "edited"
    if able:
        fact.update(forwarded_ports.fact(now, wanted and wanted["ports"]))
    if told and now:
        fact["digest"] = told["digest"]
        if now == told["live"] and told["backend"] == kind:
            fact["state"] = "intact"
        else:
            fact["edits"] = contents.edits(now, told["live"])
    if wanted is not None and manager:
        fact["boot"] = files_in_place(wanted, kind) and starts_at_boot(manager, start_script) if kind else False
        if fact["state"] == "intact" and fact["digest"] != files.digest_of(wanted):
            fact["edits"] = changes(wanted, kind)
    return fact
