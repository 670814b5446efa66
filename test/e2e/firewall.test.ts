import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { notesOf } from "../../components/fleet/run/warnings";
import { comparePrepare } from "../../components/host/compare";
import { textsOf } from "../../components/host/notes/note";
import { renderAbsent } from "../../components/host/render";
import { type FirewallSpec } from "../../components/host/spec";
import { Lab } from "../../lab/fleet/lab";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { AgentOnLab } from "./agentOnLab";
import { inside, listen, openPorts, wishFor } from "./firewallLab";

// Not covered: other kernels, and provider firewalls outside of the host. These scans do not use the tailnet or
// tunnels.

// The first run fills the cache: packages, base root, wheels.
jest.setTimeout(900_000);

const file = (name: string): string => join(__dirname, name);
const PORTS = ["8770/tcp", "8772/tcp", "7947/tcp", "8771/udp", "22/tcp", "9001/tcp"];
const GUARDED = PORTS.slice(0, 4);
const SPEC: FirewallSpec = {
  ports: [4321, 7947, 8766, 8770, 8771, 8772],
  interfaces: ["lo", "tailscale0"],
  ipv4: ["10.77.1.3", "10.77.60.0/24"],
  ipv6: ["fd77:0:0:1::3", "fd77:0:0:60::/64"],
  daemon: "/root",
};
/** A peer that is hard-coded in the daemon, at an address of the lab. */
const STRANGER = "100.100.7.7";
/** Source addresses in the lab's network, by role. */
const SOURCES = {
  outside: ["10.77.50.9", "fd77:0:0:50::9"],
  named: ["10.77.60.5", "fd77:0:0:60::5"],
  "next to it": ["10.77.61.5", "fd77:0:0:61::5"],
} as const;
const FLEET_HOST = ["10.77.1.3", "fd77:0:0:1::3"] as const;
const TARGETS = { s1: ["10.77.1.1", "fd77:0:0:1::1"], n1: ["10.77.1.2", "fd77:0:0:1::2"] } as const;

onLab("the firewall", () => {
  let lab: Lab;

  /** Firewall rules that are not ours, from nftables and iptables, without counters. */
  const foreignRules = async (host: string): Promise<string> => {
    const tables = `for t in $(nft list tables | grep -v -e ringrift_p2p -e ' filter$' | tr ' ' ,); do nft -s list $(echo $t | tr , ' '); done`;
    const legacy = `for tool in iptables ip6tables; do $tool -S | grep -v RINGRIFT_P2P; done`;
    const nft = await lab.inside(host, [
      "sh",
      "-c",
      `PATH=/opt/hidden:$PATH; ${tables}; ${legacy}`,
    ]);
    return nft.stdout;
  };

  const on = (host: string, script: string) => inside(lab, host, script);

  /** Restores the IPv6 address and the listeners, which a restart removes. */
  const settle = async (host: string): Promise<void> => {
    const number = { s1: 1, n1: 2, b1: 3 }[host];
    await on(host, `ip -6 address replace fd77:0:0:1::${number}/32 dev host0 nodad`);
    const others = PORTS.filter((port) => port !== "22/tcp");
    await listen(lab, host, others);
  };

  /** Open ports of a host, by source and address family. */
  const scan = async (host: "s1" | "n1"): Promise<Record<string, string[]>> => {
    const everybody = { ...SOURCES, fleet: FLEET_HOST, loopback: ["127.0.0.1", "::1"] } as const;
    const from: Record<string, string> = { fleet: "b1", loopback: host };
    const scans = Object.entries(everybody).flatMap(([who, sources]) =>
      sources.map(async (source, family) => {
        const target = who === "loopback" ? source : (TARGETS[host][family] ?? "");
        const open = await openPorts(lab, from[who] ?? null, target, source, PORTS);
        return [`${who}, IPv${family === 0 ? 4 : 6}`, open] as const;
      }),
    );
    return Object.fromEntries(await Promise.all(scans));
  };
  const closedFor = (...closed: string[]): Record<string, string[]> => {
    const all = [...Object.keys(SOURCES), "fleet", "loopback"];
    return Object.fromEntries(
      all.flatMap((who) =>
        [4, 6].map((family) => [
          `${who}, IPv${family}`,
          PORTS.filter((port) => !closed.includes(who) || !GUARDED.includes(port)),
        ]),
      ),
    );
  };

  beforeAll(async () => {
    const files = {
      inventory: file("fixtures/firewall.yaml"),
      machines: file("fixtures/firewallMachines.yaml"),
    };
    lab = await Lab.up({ ...files, id: `f${randomBytes(3).toString("hex")}` });
    for (const [four, six] of Object.values(SOURCES)) {
      await lab.exec(["ip", "address", "add", `${four}/16`, "dev", "br0"]);
      await lab.exec(["ip", "-6", "address", "add", `${six}/32`, "dev", "br0", "nodad"]);
    }
    await lab.exec(["ip", "address", "add", `${STRANGER}/32`, "dev", "br0"]);
    for (const host of ["s1", "n1", "b1"]) {
      await settle(host);
    }
    // One of the hosts has only iptables.
    await on("n1", "mkdir -p /opt/hidden && mv /usr/sbin/nft /opt/hidden/");
  });
  afterAll(() => lab?.down());

  describe.each([
    ["s1", "systemd", "nft"],
    ["n1", "own", "iptables"],
  ] as const)("on %s (%s, %s)", (host, supervisor, backend) => {
    let agent: AgentOnLab;
    let foreign: string;
    const wish = (firewall: FirewallSpec | null) => wishFor(host, supervisor, firewall).prepare;
    const closed = wish(SPEC);
    const look = () => agent.facts(wishFor(host, supervisor, SPEC).request);
    const driftOf = async (firewall: FirewallSpec | null = SPEC) => {
      const { prepare, request } = wishFor(host, supervisor, firewall);
      return comparePrepare(prepare, await agent.facts(request));
    };
    const disarm = () => agent.run("disarm", { node: host, names: ["*"] });
    /** supervisord normally runs with the daemon; without a daemon it is started by hand. */
    const superviseOwn = async () => {
      if (supervisor === "own")
        await on(host, "/opt/ringrift-p2p/supervisor/start >/dev/null 2>&1 </dev/null &");
    };

    beforeAll(async () => {
      agent = new AgentOnLab(lab, host);
      await on(
        host,
        `PATH=/opt/hidden:$PATH
nft add table inet theirs
nft add chain inet theirs input '{ type filter hook input priority 10; policy accept; }'
nft add rule inet theirs input tcp dport 9999 drop
iptables -N THEIRS; iptables -A THEIRS -s 192.0.2.0/24 -j DROP; iptables -A INPUT -j THEIRS
ip6tables -A INPUT -s 2001:db8::/32 -j DROP`,
      );
      foreign = await foreignRules(host);
      expect(foreign).toContain("9999");
      expect(foreign).toContain("THEIRS");
      // As in every checkout; a folder that appears later is drift of the doubled folder's links.
      await on(host, "mkdir -p /root/scripts");
      await agent.stage();
    });

    it("is open to all without rules", async () => {
      expect(await scan(host)).toEqual(closedFor());
    });

    it("accepts the fleet, loopback and the configured range only", async () => {
      const verdict = await agent.run("prepare", closed);
      expect(verdict).toMatchObject({ ok: true, armed: ["firewall"] });
      expect(await disarm()).toMatchObject({ ok: true });
      await superviseOwn();
      expect(await scan(host)).toEqual(closedFor("outside", "next to it"));
      expect((await look()).firewall).toMatchObject({
        able: true,
        backend,
        state: "intact",
        boot: true,
      });
      expect(await driftOf()).toEqual([]);
      expect(await foreignRules(host)).toBe(foreign);
    });

    it("opens one port of a relay to all, and closes it again", async () => {
      const target = TARGETS[host][0];
      const apply = async (spec: FirewallSpec) => {
        await agent.run("prepare", wish(spec));
        await disarm();
        return openPorts(lab, null, target, SOURCES.outside[0], GUARDED);
      };
      expect(await apply({ ...SPEC, openPort: 8772 })).toEqual(["8772/tcp"]);
      expect(await apply(SPEC)).toEqual([]);
    });

    it("keeps the daemon from dialling its built-in peers", async () => {
      const dial = (port: number) =>
        on(
          host,
          `timeout 10 python3 -c "import socket; socket.create_connection(('${STRANGER}', ${port}), 3)" 2>&1 | tail -n 1`,
        );
      // No host has this address, and without the firewall the connection is refused.
      await on(host, `ip route replace ${STRANGER} dev host0`);
      expect(await dial(8770)).toMatch(/refused/);
      const source = "/root/scripts/p2p/managers/initialization_manager.py";
      const text = `BOOTSTRAP_SEEDS = ["${STRANGER}:8770"]`;
      await on(host, `mkdir -p $(dirname ${source}); echo '${text}' > ${source}`);
      expect((await driftOf()).map(({ what }) => what)).toEqual(["firewall at boot"]);
      await agent.run("prepare", closed);
      await disarm();
      expect(await driftOf()).toEqual([]);
      expect(await dial(8770)).toMatch(/timed out/);
      expect(await dial(8771)).toMatch(/refused/);
    });

    it("changes nothing in a second run", async () => {
      const { steps, armed } = await agent.run("prepare", closed);
      expect(steps.filter(({ status }) => status !== "ok")).toEqual([]);
      expect(armed).toBeUndefined();
    });

    it("restores the confirmed rules after a reboot", async () => {
      const before = foreign;
      // Two runs are interrupted before they confirm, and the host restarts before the timer fires.
      for (const ipv4 of [["10.77.0.0/16"], ["10.77.61.0/24"]])
        expect(await agent.run("prepare", wish({ ...SPEC, ipv4 }))).toMatchObject({
          ok: true,
          armed: ["firewall"],
        });
      expect((await look()).firewall).toMatchObject({ boot: false });
      await lab.restart(host);
      await settle(host);
      const back = await until(
        async () => (await look()).firewall?.state === "intact",
        300_000,
        500,
      );
      expect(back).not.toBeNull();
      expect(await scan(host)).toEqual(closedFor("outside", "next to it"));
      expect(await driftOf()).toEqual([]);
      expect(await disarm()).toMatchObject({
        error: "firewall: firewall: the timer was lost in a reboot of the host and did not fire",
      });
      // Foreign rules are not persisted over a reboot, and restoring them is not our task.
      foreign = await foreignRules(host);
      expect(foreign).not.toBe(before);
    });

    it("shows a rule that was removed by hand, and restores it", async () => {
      const foreignNow = await foreignRules(host);
      await on(
        host,
        backend === "nft"
          ? "nft flush chain inet ringrift_p2p ports"
          : "iptables -D RINGRIFT_P2P_PORTS -j DROP",
      );
      const [drift] = await driftOf();
      expect(drift).toMatchObject({ what: "firewall", is: "edited" });
      expect(drift?.detail).toMatch(/^\+.*(drop|DROP)$/m);
      expect(await agent.run("prepare", closed)).toMatchObject({ ok: true, armed: ["firewall"] });
      await disarm();
      expect(await driftOf()).toEqual([]);
      expect(await foreignRules(host)).toBe(foreignNow);
    });

    it("restores its rules without a run when the host's own firewall flushes them", async () => {
      // Debian's configuration begins with `flush ruleset`, and so does the service's stop.
      const verbs = ["start", "reload", "restart", "stop"];
      const flushes =
        backend === "nft"
          ? [
              ...verbs.map((verb) => `systemctl ${verb} nftables`),
              "nft -f /etc/nftables.conf",
              // A ruleset that was saved with an older table of ours.
              "nft 'flush ruleset; add table inet ringrift_p2p'",
            ]
          : ["iptables -F; iptables -X", "printf '*filter\\nCOMMIT\\n' | ip6tables-restore"];
      const isIntact = async () => (await look()).firewall?.state === "intact";
      for (const flush of flushes) {
        await on(host, flush);
        expect([flush, await until(isIntact, 120_000, 300)]).not.toContain(null);
      }
      expect(await driftOf()).toEqual([]);
    });

    it("removes all rules when it is turned off, and when the host leaves the fleet", async () => {
      const foreignNow = await foreignRules(host);
      const open = wish(null);
      expect((await driftOf(null)).map(({ want, is }) => [want, is])).toEqual([
        ["no rule of ours", "rules intact"],
      ]);
      // This includes a timer that was armed just before and would restore the rules.
      await agent.run("prepare", wish({ ...SPEC, ipv4: [] }));
      expect(await agent.run("prepare", open)).toMatchObject({ ok: true });
      expect(await driftOf(null)).toEqual([]);
      const places = "/opt/ringrift-p2p /etc/systemd/system /run/systemd/transient";
      expect(
        await on(host, `find ${places} -path '*firewall*' ! -path '*/agent/*' 2>/dev/null || :`),
      ).toBe("");
      expect(await scan(host)).toEqual(closedFor());
      await agent.run("prepare", closed);
      await disarm();
      expect(await agent.run("activate", renderAbsent(host))).toMatchObject({ outcome: "absent" });
      expect(await foreignRules(host)).toBe(foreignNow);
      expect((await look()).traces).toEqual([]);
    });
  });

  it("rules that lock out the controller are reverted by the host itself, on a machine and in a container", async () => {
    const lockOut = async (host: "s1" | "n1", supervisor: "systemd" | "own"): Promise<void> => {
      const agent = new AgentOnLab(lab, host);
      const { prepare } = wishFor(host, supervisor, { ...SPEC, ports: [22, ...SPEC.ports] });
      await agent.stage();
      // Checks the port instead of a login, because a slow login on a busy machine is not a refused one.
      const [target, own] = [TARGETS[host][0], "10.77.0.1"];
      const isOpen = async () =>
        (await openPorts(lab, null, target, own, ["22/tcp"])).includes("22/tcp");
      const login = async () => (await lab.ssh(host, "true", { timeout: 60_000 })).code === 0;
      // The session is cut off, so the verdict is lost.
      const lost = agent.run("prepare", prepare).catch(() => null);
      expect(await until(async () => !(await isOpen()), 300_000, 500)).not.toBeNull();
      // Two minutes by the host's own timer; the rest is a margin for a busy machine.
      expect(await until(isOpen, 300_000, 1000)).not.toBeNull();
      expect(await until(login, 300_000, 1000)).not.toBeNull();
      const late = await agent.run("disarm", { node: host, names: ["*"] });
      expect(late).toMatchObject({
        ok: false,
        error: "firewall: firewall had already been undone",
      });
      await lost;
    };
    await Promise.all([lockOut("s1", "systemd"), lockOut("n1", "own")]);
  });

  it("a container that cannot have rules gets none, and a warning says so", async () => {
    const agent = new AgentOnLab(lab, "b1");
    const { prepare, activate, request } = wishFor("b1", "own", SPEC);
    const spec = { ...prepare, python: { ...prepare.python, required: {} } };
    await agent.stage();
    const verdict = await agent.run("prepare", spec);
    expect(verdict).toMatchObject({ ok: true, notes: [] });
    const facts = await agent.facts(request);
    expect(comparePrepare(spec, facts)).toEqual([]);
    expect(textsOf(notesOf({ prepare: spec, activate }, facts))).toContainEqual(
      expect.stringMatching(/^no firewall of ours: this container may not have one/),
    );
  });
});
