"""Rules for nft and iptables, and the scripts that load and remove them."""
import json
from agent.network import builtin_peers
from agent.paths import BASE, LOG_DIR
from agent.services import undo

FOLDER = BASE + "/firewall"
TABLE = "ringrift_p2p"
CHAIN, GUARD, OUT = "RINGRIFT_P2P", "RINGRIFT_P2P_PORTS", "RINGRIFT_P2P_OUT"
# The kernel's chain, and the chain of ours that it jumps to.
JUMPS = (("INPUT", CHAIN), ("OUTPUT", OUT))
# Exists while a relay's port is open, and tells its forwarder which addresses are listed.
OPEN_PORT = "open-port.json"
TIMER = "firewall"
# Present until the controller has connected again. A reboot ends the dead-man timer, so unconfirmed rules must not survive it.
UNCONFIRMED = FOLDER + "/unconfirmed"
# The previous rules, until the current ones are confirmed.
KEPT = undo.place(TIMER)
TOP = "#!/bin/sh\n# Managed by p2p-fleet: edits are overwritten by the next run.\nPATH=/usr/sbin:/usr/bin:/sbin:/bin\n"
# Puts the previous rules back. Links need no flush, and the mark goes last, so the next start completes what a power cut interrupts.
RESTORE = """for file in %(folder)s/*; do [ "$file" = %(mark)s ] || [ -e "%(kept)s/${file##*/}" ] || rm -f "$file"; done
  { ln -f %(kept)s/* %(folder)s || { cp -a %(kept)s/. %(folder)s && sync %(folder)s/*; }; } && rm -f %(mark)s""" % {"mark": UNCONFIRMED, "kept": KEPT, "folder": FOLDER}
# A script from before 0.9.0 has this instead. It stays until the rules change, since only a change needs it.
EARLIER_RESTORE = "rm -rf %s && cp -a %s %s" % (FOLDER, KEPT, FOLDER)
# A start before the confirmation has ended the timer, so its undo runs now. A container's rules
# can outlive it in a network that it shares. `now` has the format of machine.start_id().
BOOT = """if [ "$1" != now ] && [ -e %(mark)s ]; then
  now=$(cat /proc/sys/kernel/random/boot_id 2>/dev/null; sed 's/.*) //' /proc/1/stat | cut -d ' ' -f 20)
  [ "$now" != "$(cat %(mark)s)" ] || exit 0
  %(folder)s/clear
  [ -x %(kept)s/apply ] || exit 0
  %(restore)s && exec %(folder)s/apply
fi
""" % {"mark": UNCONFIRMED, "kept": KEPT, "folder": FOLDER, "restore": RESTORE}


# Other firewalls flush all rules, also when no service manager is involved. A single rule that was edited stays, as drift.
WATCH = {
    "nft": """listed() { nft -s list table inet %(table)s 2>/dev/null; }
# The first line has the table's handle, which changes when the table is replaced.
handle() { nft -a list table inet %(table)s 2>/dev/null | sed -n 1p; }
is_known() { [ -n "$known" ] && [ "$(listed)" = "$known" ]; }
known=$(listed) seen=$(handle) logged=
while [ -x %(folder)s/apply ]; do
  # The first line makes up for what happened before the monitor had begun. Where it cannot run, this loop polls.
  ( (sleep 1; echo begun) & )
  { why=$(exec nft monitor tables 2>&1 >&3); } 3>&1
  why="nft monitor ended with code $?, so the rules are checked every 2 s until it runs again: $why"
  [ "$why" = "$logged" ] || echo "$why" | tee %(log)s >&2
  logged=$why
  sleep 2
done | while read -r event; do
  case $event in
  begun) [ -z "$seen" ] || [ "$(handle)" != "$seen" ] || continue ;;
  delete*%(table)s*) ;;
  *) continue ;;
  esac
  seen=$(handle)
  # A saved ruleset may bring an older table of ours. `apply` deletes the table too, and leaves the same.
  is_known || restore
  # Either our rules have changed, or yet another ruleset was loaded just now.
  is_known || { restore; known=$(listed); }
done
""",
    "iptables": """while [ -x %(folder)s/apply ]; do
  for tool in iptables ip6tables; do
    now=$($tool -w 5 -S INPUT 2>/dev/null) || continue
    case $now in *"-A INPUT -j %(chain)s"*) ;; *) restore ;; esac
  done
  sleep 2
done
""",
}


def watch_text(kind: str) -> str:
    """Loads our rules, and again whenever another firewall has removed them."""
    restore = "restore() { %(folder)s/apply; }\nrestore\n"
    return TOP + (restore + WATCH[kind]) % {"folder": FOLDER, "table": TABLE, "chain": CHAIN, "log": LOG_DIR + "/firewall.log"}


def nft_rules(spec):
    lines = ["table inet %s" % TABLE, "delete table inet %s" % TABLE, "table inet %s {" % TABLE]
    for name, kind, ranges in (("allow4", "ipv4_addr", spec["ipv4"]), ("allow6", "ipv6_addr", spec["ipv6"])):
        elements = "; elements = { %s }" % ", ".join(ranges) if ranges else ""
        lines.append("  set %s { type %s; flags interval; auto-merge%s; }" % (name, kind, elements))
    lines += [
        "  chain ports {",
        # Replies to connections that this host opened.
        "    ct direction reply accept",
        "    ip saddr @allow4 accept",
        "    ip6 saddr @allow6 accept",
        "    drop",
        "  }",
        "  chain input {",
        "    type filter hook input priority -5; policy accept;",
        "    iifname { %s } accept" % ", ".join('"%s"' % name for name in spec["interfaces"]),
    ]
    for one in spec.get("reserved", ()):
        lines += ["    ip%s saddr { %s } tcp dport %d accept" % (version, ", ".join(one[family]), one["port"]) for version, family in (("", "ipv4"), ("6", "ipv6")) if one[family]]
        lines.append("    tcp dport %d ct direction original drop" % one["port"])
    if "openPort" in spec:
        lines.append("    tcp dport %d accept" % spec["openPort"])
    lines += ["    %s dport { %s } jump ports" % (kind, ", ".join(map(str, spec["ports"]))) for kind in ("tcp", "udp")]
    lines += ["  }", "  chain output {", "    type filter hook output priority -5; policy accept;"]
    # In a separate tailnet, every host with such an address belongs to that tailnet.
    lines.append("    oifname { %s } accept" % ", ".join('"%s"' % name for name in spec["interfaces"]))
    lines += ["    ip daddr %s tcp dport %d drop" % (one, builtin_peers.PORT) for one in builtin_peers.addresses(spec.get("daemon"))]
    return "\n".join(lines + ["  }", "}", ""])


def iptables_rules(spec, family):
    """For iptables-restore --noflush. RETURN instead of ACCEPT, so that other firewalls' rules still apply."""
    lines = ["*filter"] + [":%s - [0:0]" % chain for chain in (CHAIN, GUARD, OUT)]
    lines += ["-A %s -i %s -j RETURN" % (CHAIN, name) for name in spec["interfaces"]]
    lines += ["-A %s -o %s -j RETURN" % (OUT, name) for name in spec["interfaces"]]
    if family == "ipv4":
        lines += ["-A %s -d %s -p tcp --dport %d -j DROP" % (OUT, one, builtin_peers.PORT) for one in builtin_peers.addresses(spec.get("daemon"))]
    for one in spec.get("reserved", ()):
        lines += ["-A %s -s %s -p tcp --dport %d -j RETURN" % (CHAIN, source, one["port"]) for source in one[family]]
        lines.append("-A %s -p tcp --dport %d -m conntrack --ctdir ORIGINAL -j DROP" % (CHAIN, one["port"]))
    if "openPort" in spec:
        lines.append("-A %s -p tcp --dport %d -j RETURN" % (CHAIN, spec["openPort"]))
    ports = ",".join(map(str, spec["ports"]))
    lines += ["-A %s -p %s -m multiport --dports %s -j %s" % (CHAIN, kind, ports, GUARD) for kind in ("tcp", "udp")]
    lines.append("-A %s -m conntrack --ctdir REPLY -j RETURN" % GUARD)
    lines += ["-A %s -s %s -j RETURN" % (GUARD, source) for source in spec[family]]
    return "\n".join(lines + ["-A %s -j DROP" % GUARD, "COMMIT", ""])


def scripts(kind, spec):
    """Files of the folder: name -> (text, mode). `apply` and `clear` are idempotent and may run at any time."""
    clear, watch = (clear_text(kind), "0755"), (watch_text(kind), "0755")
    listed = json.dumps(["127.0.0.0/8", "::1"] + spec["ipv4"] + spec["ipv6"]) + "\n"
    opened = {OPEN_PORT: (listed, "0644")} if "openPort" in spec else {}
    if kind == "nft":
        apply = TOP + BOOT + "exec nft -f %s/rules.nft\n" % FOLDER
        return {**opened, "rules.nft": (nft_rules(spec), "0644"), "apply": (apply, "0755"), "clear": clear, "watch": watch}
    lines = []
    for tool, family in (("iptables", "ipv4"), ("ip6tables", "ipv6")):
        lines += [
            # A kernel without IPv6 needs no rules for it.
            "if %s -w 5 -S INPUT >/dev/null 2>&1; then" % tool,
            "%s-restore -w 5 --noflush < %s/rules.%s || exit 1" % (tool, FOLDER, family),
        ]
        for kernels, ours in JUMPS:
            jump = "%s -j %s" % (kernels, ours)
            lines += [
                # Our jump has to be the first rule: an earlier one might accept what ours has to drop.
                '[ "$(%s -w 5 -S %s 1)" = "-A %s" ] || {' % (tool, kernels, jump),
                "while %s -w 5 -D %s 2>/dev/null; do :; done" % (tool, jump),
                "%s -w 5 -I %s 1 -j %s || exit 1; }" % (tool, kernels, ours),
            ]
        lines.append("fi")
    return {
        **opened,
        "rules.ipv4": (iptables_rules(spec, "ipv4"), "0644"),
        "rules.ipv6": (iptables_rules(spec, "ipv6"), "0644"),
        "apply": (TOP + BOOT + "\n".join(lines) + "\nexit 0\n", "0755"),
        "clear": clear,
        "watch": watch,
    }


def clear_text(kind):
    if kind == "nft":
        return TOP + "nft delete table inet %s 2>/dev/null || :\n" % TABLE
    lines = []
    for tool in ("iptables", "ip6tables"):
        lines += ["while %s -w 5 -D %s -j %s 2>/dev/null; do :; done" % ((tool,) + jump) for jump in JUMPS]
        lines += ["for chain in %s %s %s; do %s -w 5 -%s $chain; done 2>/dev/null" % (CHAIN, GUARD, OUT, tool, verb) for verb in "FX"]
    return TOP + "\n".join(lines) + "\nexit 0\n"
