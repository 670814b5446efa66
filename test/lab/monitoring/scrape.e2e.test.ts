import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type RequestListener, type Server } from "node:http";
import { type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parse } from "yaml";
import { renderPrometheus } from "../../../components/features/monitoring/prometheus";
import { fillMonitoringCache, monitoringArchive } from "../../../lab/fleet/monitoringCache";
import { silent } from "../../../lab/fleet/progress";
import { planOf } from "../../components/host/plans";
import { onLab } from "../../onLab";

// The real Prometheus, with the stack's scrape settings, reads pages that somebody has forged.

jest.setTimeout(3_600_000);

const FORGED = String.raw`p2p:blind 1
ALERTS{alertname="QuorumLost"} 1
other_metric 1
p2p_monitor_well 1
p2p_daemon_answers{node="h1",role="voter",severity="none"} 1
p2p_time_seconds{path="a"} 1
p2p_time_seconds{path="b"} 1
p2p_drift 1 1000
p2p_service_ready{service="<!channel>"} 0
p2p_drift_info{what="a\n[fix](x)"} 1
p2p_release_info{release="${"a".repeat(400)}"} 1
p2p_daemon_error_info{kind="crashed",error="[Errno 98] 'größe' ~…"} 1
`;

const repeated = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join("");

onLab("what Prometheus takes from a node", () => {
  const servers: Server[] = [];
  let folder: string;
  let prometheus: ChildProcess | undefined;
  let api: string;

  async function listen(answer: RequestListener): Promise<string> {
    const server = createServer(answer).listen(0, "127.0.0.1");
    servers.push(server);
    await once(server, "listening");
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  const page = (text: string) =>
    listen((_, response) =>
      response.writeHead(200, { "content-type": "text/plain; version=0.0.4" }).end(text),
    );

  /** Series as `name{labels} value`, without the labels that all have. */
  async function query(expression: string): Promise<string[]> {
    const response = await fetch(
      `http://${api}/api/v1/query?query=${encodeURIComponent(expression)}`,
    );
    const { data } = (await response.json()) as {
      data: { result: { metric: Record<string, string>; value: [number, string] }[] };
    };
    const lines = data.result.map(({ metric, value }) => {
      const labels = Object.entries(metric).filter(
        ([key]) => !/^(__name__|job|instance)$/.test(key),
      );
      return `${metric["__name__"]}{${labels.map((pair) => pair.join("=")).join(",")}} ${value[1]}`;
    });
    return lines.sort();
  }

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "scrape-"));
    const archive = monitoringArchive(await fillMonitoringCache(silent), "prometheus");
    execFileSync("tar", ["-xf", archive.path, "-C", folder]);
    const monitor = await page(repeated(600, (index) => `p2p_monitor_sees{seen="n${index}"} 1`));
    const honest = await page("p2p_drift 0\n");
    const addresses = {
      h1: monitor,
      forged: await page(FORGED),
      many: await page(repeated(500, (index) => `p2p_service_ready{service="s${index}"} 1`)),
      large: await page(`${repeated(3000, () => `# ${"a".repeat(100)}`)}p2p_drift 0\n`),
      redirects: await listen((_, response) =>
        response.writeHead(302, { location: `http://${honest}/` }).end(),
      ),
    };
    const targets = Object.entries(addresses).map(([node, address]) => ({
      targets: [address],
      labels: { node, role: node === "h1" ? "voter" : "worker" },
    }));
    const files = { rules: "", targets: join(folder, "nodes.json") };
    writeFileSync(files.targets, JSON.stringify(targets));
    const text = renderPrometheus(planOf({ name: "h1" }), files, {
      kind: "forwarder",
      ownPort: 1,
    });
    const { scrape_configs: jobs } = parse(text) as { scrape_configs: object[] };
    // The other jobs name fixed ports of this machine.
    const config = {
      global: { scrape_interval: "1s" },
      scrape_configs: jobs.filter((job) => "file_sd_configs" in job),
    };
    writeFileSync(join(folder, "config.yml"), JSON.stringify(config));
    api = await page("");
    await new Promise((resolve) => servers.pop()?.close(resolve));
    const words = ["--config.file=config.yml", `--web.listen-address=${api}`];
    prometheus = spawn(join(folder, archive.folder, "prometheus"), words, {
      cwd: folder,
      stdio: "ignore",
    });
    while ((await query("up").catch(() => [])).length < targets.length) {
      if (prometheus.exitCode !== null) throw new Error("Prometheus has ended");
      await sleep(300);
    }
  });

  afterAll(async () => {
    if (prometheus?.kill("SIGKILL")) await once(prometheus, "exit");
    for (const server of servers) server.close();
    if (folder) rmSync(folder, { recursive: true });
  });

  it("is our metrics with their own labels, as text and at the monitor's time", async () => {
    const own = "node=forged,role=worker";
    expect(await query('{job="node",__name__!~"up|scrape_.+",node!="h1"}')).toEqual([
      `p2p_daemon_answers{${own}} 1`,
      `p2p_daemon_error_info{error=[Errno 98] 'größe' ~…,kind=crashed,${own}} 1`,
      "p2p_drift_info{node=forged,role=worker,what=unreadable} 1",
      `p2p_drift{${own}} 1`,
      "p2p_release_info{node=forged,release=unreadable,role=worker} 1",
      `p2p_service_ready{${own},service=unreadable} 0`,
      `p2p_time_seconds{${own}} 1`,
    ]);
    expect(await query('p2p_daemon_answers{node="h1"}')).toEqual([]);
  });

  it("is nothing from a page over a limit or behind a redirect", async () => {
    expect(await query('up{job="node"} == 0')).toEqual(
      ["large", "many", "redirects"].map((node) => `up{node=${node},role=worker} 0`),
    );
  });

  it("includes a monitor's view of every node", async () => {
    expect(await query('p2p_monitor_sees{job="node",node="h1"}')).toHaveLength(600);
  });
});
