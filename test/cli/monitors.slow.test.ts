/** `fleet silence` and `fleet status --history`: two monitors behind SSH servers in this process. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { tellOfPreview } from "../../cli/ci/tellPreview";
import { durationOf, silencedOf, labelOf, type Silence } from "../../cli/silence/silence";
import { type Series, stretches } from "../../cli/status/history";
import { type FleetPlan } from "../../hosts/plan/types";
import { run } from "../../lab/fleet/run";
import { makeKeys, pinOf, startServer, type TestServer } from "../components/ssh/sshServer";
import { commandsToRun } from "../docs/commandsToRun";
import { root } from "./run";

interface Alert {
  readonly labels: { readonly alertname: string };
  readonly annotations: Readonly<Record<string, string>>;
  readonly startsAt?: string;
  readonly endsAt: string;
}

const NODE = { name: "node", value: "v1", isRegex: false };

/** The parts of the Alertmanager API (silences, alerts) and of the Prometheus API (queries) that the commands use. */
function monitor(silences: Record<string, unknown>[], queries: string[], alerts: Alert[]): Server {
  return createServer((request, response) => {
    const url = new URL(request.url ?? "", "http://localhost");
    const reply = (value: unknown) => response.end(JSON.stringify(value));
    if (url.pathname === "/api/v1/query_range") {
      queries.push(url.searchParams.get("query") ?? "");
      const [start, step] = ["start", "step"].map((name) => Number(url.searchParams.get(name)));
      const values = [0, 1, 2].map((count) => [(start ?? 0) + count * (step ?? 0), "1"]);
      const metric = { __name__: "up" };
      const well = { metric: { __name__: "p2p_daemon_answers" }, values };
      return reply({ status: "success", data: { result: [{ metric, values }, well] } });
    }
    if (request.method === "DELETE") {
      const ended = silences.find(({ id }) => url.pathname.endsWith(`/${String(id)}`));
      if (ended) ended["status"] = { state: "expired" };
      return response.end();
    }
    if (request.method === "GET") return reply(silences);
    text(request).then((body) => {
      if (url.pathname === "/api/v2/alerts") {
        alerts.push(...(JSON.parse(body) as Alert[]));
        return void response.end();
      }
      const id = `id-${silences.length}`;
      const made = JSON.parse(body) as Record<string, unknown>;
      silences.push({ ...made, id, status: { state: "active" } });
      return void reply({ silenceID: id });
    }, response.destroy);
    return undefined;
  });
}

describe("the fleet's monitors", () => {
  const folder = mkdtempSync(join(tmpdir(), "fleet-monitors-"));
  const silences: Record<string, unknown>[][] = [[], []];
  const queries: string[] = [];
  const alerts: Alert[] = [];
  const servers: TestServer[] = [];
  const monitors = silences.map((own) => monitor(own, queries, alerts));
  const fleet = (...args: string[]) =>
    run([process.execPath, join(root, "bin", "fleet.js"), ...args], {
      cwd: folder,
      // Without a cache, no command waits for a host that has just answered an earlier one.
      env: { PATH: process.env["PATH"], NO_COLOR: "1", XDG_CACHE_HOME: "/dev/null" },
    });

  beforeAll(async () => {
    const operator = makeKeys();
    writeFileSync(join(folder, "key"), operator.private, { mode: 0o600 });
    const keys = makeKeys();
    const start = async (address: string, standIns: Readonly<Record<string, string>>) => {
      const options = { address, hostKeys: [keys], operator, forwards: true, standIns };
      const server = await startServer(options);
      servers.push(server);
      return `${address}:${server.port}`;
    };
    const login = `ssh_user: root, ssh_key: ${folder}/key, ssh_host_key: ${pinOf(keys)}`;
    const node = "p2p_enabled: true, ringrift_path: /srv/r";
    const logins: Record<string, string> = {};
    for (const [index, http] of monitors.entries()) {
      await new Promise<void>((resolve) => http.listen(0, "127.0.0.1", resolve));
      const behind = `127.0.0.1:${(http.address() as AddressInfo).port}`;
      const ports = { "127.0.0.1:9090": behind, "127.0.0.1:9093": behind };
      logins[`192.0.2.${index + 1}:22`] = await start(`127.4.1.${index + 1}`, ports);
    }
    // The inventory rejects loopback addresses, so the hosts are reached through a gateway.
    const [gateway, port] = (await start("127.4.1.3", logins)).split(":");
    writeFileSync(
      join(folder, "distributed_hosts.yaml"),
      `p2p_voters: [h1, h2]
hosts:
  gateway: {ssh_host: ${gateway}, ssh_port: ${port}, ${login}, p2p_enabled: false}
  h1: {ssh_host: 192.0.2.1, ssh_jump: gateway, tailscale_ip: 100.64.0.1, ${login}, ${node}}
  h2: {ssh_host: 192.0.2.2, ssh_jump: gateway, tailscale_ip: 100.64.0.2, ${login}, ${node}}
  v1: {ssh_host: 192.0.2.3, provider: vast, ${node}}
`,
    );
  });

  afterAll(async () => {
    await Promise.all(servers.map((server) => server.close()));
    for (const http of monitors) http.close();
    rmSync(folder, { recursive: true });
  });

  it("both get a silence and its end", async () => {
    const made = await fleet("silence", "vast", "2h", "they move", "--json");
    expect([made.code, made.stderr]).toEqual([0, ""]);
    expect(JSON.parse(made.stdout)).toMatchObject([{ what: "provider=vast", why: "they move" }]);
    for (const own of silences) {
      const matchers = [{ name: "provider", value: "vast", isRegex: false, isEqual: true }];
      expect(own).toMatchObject([{ matchers, comment: "they move" }]);
    }
    expect((await fleet("silence")).stdout).toMatch(
      /^ALERTS +UNTIL +BY +WHY\nprovider=vast .*they move\n$/,
    );
    expect((await fleet("silence", "vast", "--end")).stdout).toBe("no alerts are silenced\n");
    expect(silences.flat().map(({ status }) => status)).toEqual([
      { state: "expired" },
      { state: "expired" },
    ]);
  });

  it("store a host's history", async () => {
    const { code, stdout, stderr } = await fleet("status", "--history", "v1", "--json");
    expect([code, stderr]).toEqual([0, ""]);
    const all = JSON.parse(stdout) as { state: string }[];
    expect(all.map(({ state }) => state)).toEqual(["HEALTHY", "NOT MONITORED"]);
    expect(queries).toEqual([expect.stringContaining('node="v1"')]);
  });

  it("both get the result of a scheduled preview, and its end when there are no more changes", async () => {
    const pin = `{version: 3.13.7, sha256: {x86_64: ${"a".repeat(64)}}}`;
    writeFileSync(
      join(folder, "Pulumi.prod.yaml"),
      `config:\n  p2p:monitoring: {prometheus: ${pin}, alertmanager: ${pin}, runbook: "https://example.com/r"}\n`,
    );
    writeFileSync(join(folder, "Pulumi.off.yaml"), "config: {}\n");
    const here = process.cwd();
    process.chdir(folder);
    try {
      expect(await tellOfPreview("off", "2 hosts differ")).toEqual([]);
      expect(alerts).toEqual([]);
      expect(await tellOfPreview("prod", "2 hosts differ")).toEqual([]);
      expect(await tellOfPreview("prod", null)).toEqual([]);
    } finally {
      process.chdir(here);
    }
    const labels = { alertname: "PreviewDrift", severity: "info" };
    expect(alerts.map((alert) => alert.labels)).toEqual([labels, labels, labels, labels]);
    const [first, , last] = alerts;
    expect(first?.annotations).toMatchObject({
      description: "2 hosts differ",
      runbook_url: "https://example.com/r#previewdrift",
    });
    expect(Date.parse(first?.endsAt ?? "")).toBeGreaterThan(Date.now() + 24 * 3_600_000);
    expect(Date.parse(last?.endsAt ?? "")).toBeLessThanOrEqual(Date.now());
  });

  it("accept the documented commands", async () => {
    const names = { "gpu-7": "v1", HOST: "v1" };
    // Without a host, the history comes from the hosts and not from the monitors.
    const history = commandsToRun("fleet", "status", names).filter(
      (words) => words.includes("--history") && words.includes("v1"),
    );
    for (const [, ...words] of [...commandsToRun("fleet", "silence", names), ...history]) {
      const { code, stderr } = await fleet(...words);
      expect({ words, code, stderr }).toEqual({ words, code: 0, stderr: "" });
    }
  });

  it("are named when they do not answer", async () => {
    await servers[1]?.close();
    const { code, stderr } = await fleet("silence");
    expect([code, stderr]).toEqual([1, expect.stringMatching(/^h2: .*refused.*\n$/i)]);
  });
});

describe("fleet silence", () => {
  const hosts = new Map([["v1", { provider: "vast" }]]);
  const plan = { hosts } as unknown as FleetPlan;

  it("accepts hosts and providers, and rejects other names", () => {
    expect([labelOf("v1", plan), labelOf("vast", plan)]).toEqual(["node", "provider"]);
    expect(() => labelOf("vasst", plan)).toThrow('"vasst" is neither a host nor a provider');
  });

  it("parses minutes, hours and days", () => {
    expect(["30m", "2h", "3d"].map(durationOf)).toEqual([1_800_000, 7_200_000, 259_200_000]);
    for (const wrong of ["", "2", "0h", "2w", "-1h", "1.5h"])
      expect(() => durationOf(wrong)).toThrow("expected a time such as 30m, 2h or 3d");
  });

  it("lists a silence of both monitors once, sorted by end", () => {
    const silence = (endsAt: string, state: "active" | "expired" = "active"): Silence => ({
      id: endsAt,
      status: { state },
      matchers: [NODE],
      endsAt,
      createdBy: "ann",
      comment: "x",
    });
    const [late, early] = ["2026-12-19T20:00:00.500Z", "2026-12-19T19:00:00.000Z"];
    const held = silencedOf([
      silence(late),
      silence(early),
      silence(late),
      silence(early, "expired"),
    ]);
    expect(held.map(({ until }) => until)).toEqual([
      "2026-12-19T19:00:00Z",
      "2026-12-19T20:00:00Z",
    ]);
  });
});

describe("a host's history", () => {
  it("merges consecutive entries without a change", () => {
    const values = (...pairs: [number, string][]) => pairs;
    const series: Series = [
      { metric: { __name__: "up" }, values: values([0, "1"], [15, "1"], [30, "1"], [45, "0"]) },
      {
        metric: { __name__: "p2p_daemon_answers" },
        values: values([0, "1"], [15, "0"], [30, "0"]),
      },
      {
        metric: { __name__: "p2p_daemon_error_info", error: "No module named 'yaml'" },
        values: values([15, "1"], [30, "1"]),
      },
    ];
    const found = stretches(series, 0, 60, 15);
    expect(found.map(({ from, state, detail }) => [from.slice(14, 19), state, detail])).toEqual([
      ["00:00", "HEALTHY", ""],
      ["00:15", "NOT HEALTHY", "No module named 'yaml'"],
      ["00:45", "NO ANSWER", "the host, or every path"],
      ["01:00", "NOT MONITORED", ""],
    ]);
  });
});
