import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../lab/fleet/until";
import { onLab } from "../onLab";
import { MeshLab } from "./meshLab";
import {
  bootTunnelLab,
  isSettled,
  NODES,
  NOTHING,
  startTunnels,
  url,
  VOTERS,
  ZONE,
} from "./tunnelFleet";
import { type TunnelLab } from "./tunnelLab";

// Not covered: the real Cloudflare; its API, edge and DNS are stand-ins here.

jest.setTimeout(900_000);

/** A forwarder answers the test client so, because that has no certificate. */
const UP = "401";

onLab("tunnels on a lab", () => {
  let lab: TunnelLab;
  const fleet = () => lab.fleet;

  /** Status of one request to each name. */
  const statuses = async (names: readonly string[]): Promise<Record<string, string>> => {
    const answers = await Promise.all(
      names.map(async (name) => [name, Object.keys(await lab.answers("h2", url(name)))[0]]),
    );
    return Object.fromEntries(answers) as Record<string, string>;
  };
  const systemctl = (host: string, verb: string, service: string): Promise<string> =>
    fleet().on(host, `systemctl ${verb} ringrift-p2p-${service}`);
  /** Waits until each name returns the expected status: the edge notices a connector's start or stop with a delay. */
  const answering = async (wanted: Readonly<Record<string, string>>): Promise<void> => {
    let seen: Record<string, string> = {};
    const are = async () => {
      seen = await statuses(Object.keys(wanted)).catch((error) => ({ error: String(error) }));
      return Object.keys(wanted).every((name) => seen[name] === wanted[name]);
    };
    await until(are, 120_000, 300);
    expect(seen).toEqual(wanted);
  };

  beforeAll(async () => {
    lab = await bootTunnelLab();
    await startTunnels(lab);
  });

  afterAll(async () => {
    await (lab as TunnelLab | undefined)?.down();
  });

  it("have nothing to change in a second up", async () => {
    expect(await fleet().mustUp()).toMatch(NOTHING);
  });

  it("lead each name to its own node, also in a bare container, and the entry to a forwarder", async () => {
    const mesh = new MeshLab(fleet(), NODES, VOTERS);
    await mesh.learnAddresses();
    // A forwarder uses a path only if the node at its end has the expected certificate.
    expect(await mesh.allOn("cloudflare")).toBe(true);
    const container = `http://${mesh.loopback["c2"]}:8770/health`;
    expect(await mesh.get("h1", container)).toMatchObject({ node_id: "c2" });
    expect(await lab.answers("h1", url("p2p"), 40)).toEqual({ [UP]: 40 });
  });

  it("reject requests without the token, and those without a certificate", async () => {
    expect(await lab.answers("h1", url("h2"), 3, "none")).toEqual({ "403": 3 });
    const admin = `https://h2.${ZONE}/admin/clear_nat_blocked`;
    expect(await lab.answers("h1", admin)).toEqual({ [UP]: 1 });
    const known = `h2.${ZONE}`;
    expect(await lab.answers("h1", url("nobody"), 1, "token", known)).toEqual({ "404": 1 });
    // Nodes are not reachable by name on any other port, and from the network only over SSH.
    const isOpen = (address: string, port: number) =>
      `python3 -c 'import socket; socket.create_connection(("${address}", ${port}), 3)' 2>/dev/null && echo open || echo closed`;
    const ports = [8770, 8772, 8779];
    const named = ports.map((port) => fleet().on("h1", isOpen(known, port)));
    expect(await Promise.all(named)).toEqual(ports.map(() => "closed"));
  });

  it("export their URLs in the inventory's format for the orchestrator", async () => {
    const { p2pDiscovery } = (await fleet().outputs()) as {
      p2pDiscovery: { cloudflare_endpoint: string; nodes: Record<string, { p2p_url: string }> };
    };
    expect(p2pDiscovery.cloudflare_endpoint).toBe(`https://p2p.${ZONE}`);
    expect(
      Object.fromEntries(
        Object.entries(p2pDiscovery.nodes).map(([name, { p2p_url }]) => [name, p2p_url]),
      ),
    ).toEqual(Object.fromEntries(NODES.map((node) => [node, `https://${node}.${ZONE}`])));
  });

  it("fail for one name only when a connector stops; the next up starts it again", async () => {
    await systemctl("h1", "stop", "cloudflared");
    await systemctl("h1", "stop", "entry");
    await answering({ h1: "530", h2: UP, c2: UP, p2p: UP });
    const preview = await fleet().pulumi("preview");
    expect(preview.stdout).toMatch(/cloudflared/);
    await fleet().mustUp();
    await answering({ h1: UP, h2: UP });
    expect(await isSettled(lab)).toBe(true);
  });

  it("keep every secret out of argv, journal, output and state", async () => {
    const secrets: string[] = [];
    for (const file of ["tunnel-token", "entry-token"])
      secrets.push(await fleet().on("h1", `cat /etc/ringrift/${file}`));
    const access = JSON.parse(await fleet().on("h1", "cat /etc/ringrift/access-token.json")) as {
      client_secret: string;
    };
    secrets.push(access.client_secret, lab.cloudflare.apiToken);
    for (const token of secrets.slice(0, 2))
      secrets.push((JSON.parse(Buffer.from(token, "base64").toString()) as { s: string }).s);
    const leaks: string[] = [];
    const look = (place: string, text: string) => {
      if (secrets.some((secret) => text.includes(secret))) leaks.push(place);
    };
    for (const host of NODES) {
      look(`${host} argv`, await fleet().on(host, "cat /proc/[0-9]*/cmdline | tr '\\0' ' '"));
      look(`${host} logs`, await fleet().on(host, "cat /var/log/ringrift-p2p/* 2>/dev/null; true"));
      const modes = await fleet().on(host, "stat -c %a /etc/ringrift/*token*");
      expect(new Set(modes.split("\n"))).toEqual(new Set(["600"]));
    }
    look("h1 journal", await fleet().on("h1", "journalctl --no-pager -q"));
    look("outputs", JSON.stringify(await fleet().outputs()));
    look("export", (await fleet().pulumi("stack", "export")).stdout);
    look("all runs so far", fleet().said);
    const state = join(fleet().lab.directory.path, "state");
    for (const file of readdirSync(state, { recursive: true, encoding: "utf8" })) {
      const path = join(state, file);
      if (statSync(path).isFile()) look(file, readFileSync(path, "utf8"));
    }
    expect(leaks).toEqual([]);
  });

  it("are deleted with their host: connector first, then the name and the tunnel", async () => {
    fleet().edit(["hosts", "c2", "status"], "retired");
    await fleet().mustUp();
    const names = [...VOTERS, "p2p"].map((name) => `${name}.${ZONE}`).sort();
    expect(await lab.names()).toEqual({ tunnels: names, records: names });
    expect(await fleet().on("c2", "ls /opt | grep -c ringrift-p2p || true")).toBe("0");
    expect(await isSettled(lab)).toBe(true);
  });

  it("keep their names and Access in a plain pulumi destroy", async () => {
    const before = await lab.names();
    const { code } = await fleet().pulumi("destroy", "--yes", "--skip-preview");
    expect([code === 0, await lab.names()]).toEqual([false, before]);
    await answering({ h1: UP, h2: UP });
    expect(await lab.answers("h1", url("h2"), 3, "none")).toEqual({ "403": 3 });
  });

  it("are all deleted by fleet destroy", async () => {
    expect(await fleet().command("destroy", "--yes", "--stack", "lab")).toMatchObject({ code: 0 });
    expect(await lab.names()).toEqual({ tunnels: [], records: [] });
    const { applications, policies, serviceTokens } = await lab.state();
    expect([applications, policies, serviceTokens]).toEqual([[], [], []]);
    for (const host of VOTERS)
      expect(await fleet().on(host, "ls /opt | grep -c ringrift-p2p || true")).toBe("0");
  });
});
