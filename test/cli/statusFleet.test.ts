/** `fleet status` for a fleet of 26 GPU nodes, most of them down for one of a few reasons. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { type Facts } from "../../components/host/facts";
import { type ActivatePresent, type PreparePresent } from "../../components/host/spec";
import { run, type RunResult } from "../../lab/fleet/run";
import { factsInOrder } from "../../lab/simulation/factsInOrder";
import { answer, makeKeys, pinOf, startServer, type TestServer } from "../components/ssh/sshServer";
import { root } from "./run";

const SERVICE = factsInOrder(
  { node: "", files: [] } as unknown as PreparePresent,
  {
    digest: "d1",
    release: { service: "", files: [], launch: { argv: [], environment: {} }, secrets: {} },
  } as unknown as ActivatePresent,
);
const down = (changes: Partial<Facts>): Partial<Facts> => ({
  port: [],
  health: null,
  status: null,
  ...changes,
});
const stopped = (state: "failed" | "restarting", detail: string): Partial<Facts> => ({
  service: SERVICE.service && { ...SERVICE.service, state, detail, pid: null, startedAt: null },
});

/** The agent's facts on a host, and the text that `fleet status` should show for them. */
const KINDS = {
  healthy: { facts: {}, state: "HEALTHY", told: "" },
  psutil: {
    facts: down({
      ...stopped("restarting", "activating (auto-restart), exit-code, status 1"),
      lastError: "ModuleNotFoundError: No module named 'psutil'",
    }),
    state: "CRASHED",
    told: "ModuleNotFoundError: No module named 'psutil'",
  },
  yaml: {
    facts: down({
      ...stopped("restarting", "activating (auto-restart), exit-code, status 1"),
      lastError: "ModuleNotFoundError: No module named 'yaml'",
    }),
    state: "CRASHED",
    told: "ModuleNotFoundError: No module named 'yaml'",
  },
  neverStarted: {
    facts: down({ service: null }),
    state: "NOT STARTED",
    told: "the service is not installed",
  },
  noLogs: {
    facts: down({ ...stopped("failed", "failed (failed), exit-code, status 1"), lastError: null }),
    state: "CRASHED",
    told: "failed (failed), exit-code, status 1",
  },
} as const satisfies Record<string, { facts: Partial<Facts>; state: string; told: string }>;
type Kind = keyof typeof KINDS;

const FLEET: Readonly<Record<string, readonly Kind[]>> = {
  vast: [
    ...(["healthy", "healthy", "psutil", "psutil", "psutil", "psutil", "psutil"] as const),
    ...(["yaml", "yaml", "yaml", "neverStarted", "neverStarted", "noLogs", "noLogs"] as const),
  ],
  runpod: ["healthy", "psutil", "neverStarted"],
  nebius: ["healthy", "healthy", "yaml"],
  vultr: ["neverStarted", "noLogs"],
  lambda: ["healthy", "neverStarted"],
  hetzner: ["healthy", "healthy"],
};
const NODES = Object.entries(FLEET).flatMap(([provider, kinds]) =>
  kinds.map((kind, index) => ({ name: `${provider}-${index + 1}`, provider, ...KINDS[kind] })),
);

describe("fleet status of 26 nodes", () => {
  const folder = mkdtempSync(join(tmpdir(), "status-fleet-"));
  const page = join(folder, "page.html");
  const servers: TestServer[] = [];
  let table: RunResult;

  beforeAll(async () => {
    const [operator, keys] = [makeKeys(), makeKeys()];
    writeFileSync(join(folder, "key"), operator.private, { mode: 0o600 });
    const start = async (address: string, more: object) => {
      const server = await startServer({ address, hostKeys: [keys], operator, ...more });
      servers.push(server);
      return server.port;
    };
    const facts = new Map(NODES.map((node) => [node.name, { ...SERVICE, ...node.facts }]));
    const reply = (stdin: string) => {
      const { node } = JSON.parse(stdin.trimEnd().split("\n").at(-1) ?? "") as { node: string };
      const own = facts.get(node);
      const health = own?.health && { ...own.health, nodeId: node };
      const status = own?.status && { ...own.status, nodeId: node };
      return `${JSON.stringify({ ...own, node, health, status })}\n`;
    };
    const port = await start("127.0.0.1", { run: answer(reply) });
    const login = { ssh_key: join(folder, "key"), ssh_host_key: pinOf(keys), ssh_user: "root" };
    const hosts = NODES.map(({ name, provider }, index) => [
      name,
      {
        ssh_host: `192.0.2.${index + 1}`,
        ssh_jump: "gateway",
        ...login,
        provider,
        tailscale_ip: `100.64.0.${index + 1}`,
        cost_per_hour: provider === "vast" ? 0.5 : null,
        status: "ready",
        p2p_enabled: true,
        ringrift_path: "/srv/r",
        supervisor: "systemd",
      },
    ]);
    // The inventory rejects loopback addresses, so the hosts are reached through a gateway.
    const standIns = Object.fromEntries(
      NODES.map((_, index) => [`192.0.2.${index + 1}:22`, `127.0.0.1:${port}`]),
    );
    const gateway = {
      ssh_host: "127.0.0.1",
      ssh_port: await start("127.0.0.1", { forwards: true, standIns }),
      ...login,
      p2p_enabled: false,
    };
    const inventory = {
      p2p_voters: ["hetzner-1", "hetzner-2", "nebius-1"],
      hosts: { gateway, ...(Object.fromEntries(hosts) as object) },
    };
    writeFileSync(join(folder, "distributed_hosts.yaml"), stringify(inventory));
    table = await run([process.execPath, join(root, "bin/fleet.js"), "status", "--html", page], {
      cwd: folder,
      env: { PATH: process.env["PATH"], XDG_CACHE_HOME: folder, NO_COLOR: "1" },
    });
  });

  afterAll(async () => {
    await Promise.all(servers.map((server) => server.close()));
    rmSync(folder, { recursive: true });
  });

  it("shows each node with its last error", () => {
    const rows = table.stdout.split("\n");
    for (const { name, provider, state, told } of NODES) {
      const row = rows.find((line) => line.startsWith(`${name} `))?.split(/ {2,}/);
      expect([name, row?.[1], row?.includes(state), row?.at(-1)]).toEqual([
        name,
        provider,
        true,
        told || state,
      ]);
    }
    expect(table.code).toBe(1);
  });

  it("counts healthy hosts by provider, and shows equal errors once", () => {
    // Long lines are wrapped.
    const summary = table.stdout.slice(table.stdout.indexOf("\nPROVIDER")).replace(/\n {2,}/g, " ");
    for (const [provider, kinds] of Object.entries(FLEET)) {
      const healthy = kinds.filter((kind) => kind === "healthy").length;
      expect(summary).toMatch(new RegExp(`^${provider} +${healthy} of ${kinds.length}\\b`, "m"));
    }
    expect(summary).toMatch(
      /vast-3, vast-4.*: CRASHED since \S+ \S+ UTC, ModuleNotFoundError: No module named 'psutil'\n/,
    );
  });

  it("shows the same on the page", () => {
    const text = readFileSync(page, "utf8");
    const healthy = NODES.filter(({ state }) => state === "HEALTHY").length;
    expect(text).toContain(`<title>${healthy} of 26 hosts healthy, 4 problems</title>`);
    for (const { name, state, told } of NODES) {
      const row = text.split("\n").find((line) => line.includes(`"><td>${name}</td>`));
      expect([name, row]).toEqual([name, expect.stringContaining(`>${state}</span>`)]);
      expect(row).toContain(told.replaceAll("'", "&#39;"));
    }
  });

  it("says what the broken nodes cost", () => {
    const lines = table.stdout.slice(table.stdout.indexOf("\ncost ")).replace(/ +/g, " ");
    expect(lines).toContain("cost at least $168.00 a day for 26 hosts\n");
    expect(lines).toContain(" runpod unknown (3 hosts)\n");
    expect(lines).toContain(" broken at least $144.00 a day (");
  });
});
