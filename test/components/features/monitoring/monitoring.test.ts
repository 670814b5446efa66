import * as pulumi from "@pulumi/pulumi";
import { monitoringFeature } from "../../../../components/features/monitoring/feature";
import { type FleetConfig } from "../../../../components/fleet/run/fleetConfig";
import { type FeatureRun, type RunStart } from "../../../../components/fleet/run/hooks";
import { sha256 } from "../../../../components/host/digest";
import { type Facts } from "../../../../components/host/facts";
import { renderSupport } from "../../../../components/host/renderService";
import { type HostPart } from "../../../../components/host/spec";
import { loadInventory } from "../../../../hosts/inventory";
import { readMonitoring, readPaths } from "../../fleet/settings/readers";

const HOSTS = `
p2p_voters: [h1, h2, h3]
hosts:
  h1: {ssh_host: 192.0.2.1, provider: hetzner, role: coordinator, p2p_enabled: true, ringrift_path: ~/r}
  h2: {ssh_host: 192.0.2.2, provider: hetzner, p2p_enabled: true, ringrift_path: ~/r}
  h3: {ssh_host: 192.0.2.3, provider: aws, p2p_enabled: true, ringrift_path: ~/r}
`;
const NEW = "  w1: {ssh_host: 192.0.2.4, provider: vast, p2p_enabled: true, ringrift_path: ~/r}\n";
const SUM = "a".repeat(64);
const SETTINGS = {
  prometheus: { version: "3.13.7", sha256: { x86_64: SUM } },
  alertmanager: { version: "0.35.1", sha256: { x86_64: SUM } },
};
const WEBHOOK = "https://hooks.slack.example/planted";

/** Settings that were set with `--secret`. */
let secretKeys: readonly string[] = [];

async function begin(text = HOSTS, changes: Record<string, unknown> = {}, hasPaths = true) {
  const fail = () => undefined;
  const paths = readPaths({ enabled: hasPaths }, fail);
  const monitoring = readMonitoring({ ...SETTINGS, ...changes }, fail);
  const slackWebhook = pulumi.secret(WEBHOOK);
  const origin = { isEncrypted: (name: string) => secretKeys.includes(`p2p:${name}`) };
  const config = {
    paths,
    monitoring,
    slackWebhook,
    mirror: null,
    origin,
  } as unknown as FleetConfig;
  const inventory = loadInventory(
    text,
    "hosts.yaml",
    hasPaths ? { paths: { inboundPort: 8779 } } : {},
  );
  const plan = inventory.plan;
  if (!plan) throw new Error("no plan");
  const before: FeatureRun[] = [{}, { expiries: { "a token": "2027-01-01T00:00:00Z" } }];
  const run = await monitoringFeature({ config, plan, inventory } as unknown as RunStart, before);
  const part = (name: string) => {
    const host = plan.hosts.get(name);
    const found = host?.action === "deploy" ? run.part?.(host, {} as Facts) : undefined;
    if (!found) throw new Error(name);
    return found;
  };
  return { run, part };
}

describe("monitoring", () => {
  it("adds nothing when it is off", async () => {
    const config = { paths: null, monitoring: null } as unknown as FleetConfig;
    expect(await monitoringFeature({ config } as unknown as RunStart)).toEqual({});
  });

  it("runs the exporter on every host, and the monitors on the leader and a voter elsewhere", async () => {
    const { part, run } = await begin(HOSTS + NEW);
    const services = ["h1", "h2", "h3", "w1"].map((name) => part(name).services.map((s) => s.name));
    const monitor = ["exporter", "alertmanager", "prometheus"];
    expect(services).toEqual([monitor, ["exporter"], monitor, ["exporter"]]);
    expect(part("h2").tools).toEqual([]);
    for (const [digest, text] of run.staged ?? []) expect(sha256(text)).toBe(digest);
  });

  it("lets the leader stand by, so that its own failure is reported without a takeover", async () => {
    const { part, run } = await begin();
    const standsBy = (name: string) => {
      const file = part(name).files.find(({ path }) => path.endsWith("rules.yml"));
      return run.staged?.get(file?.digest ?? "")?.includes("alert: StandBy");
    };
    expect(["h1", "h3"].map(standsBy)).toEqual([true, false]);
  });

  it("changes the retention without a restart from Prometheus 3.11 on, and by flags before", async () => {
    const monitor = async (version: string, days: number) => {
      const prometheus = { ...SETTINGS.prometheus, version };
      const { part, run } = await begin(HOSTS, { prometheus, retention: { days } });
      const file = part("h3").files.find(({ path }) => path.endsWith("prometheus.yml"));
      const service = part("h3").services.find(({ name }) => name === "prometheus");
      return { service, config: run.staged?.get(file?.digest ?? "") };
    };
    const [month, week] = [await monitor("3.11.0", 30), await monitor("3.11.0", 7)];
    expect(week.config).toContain(
      "storage:\n  tsdb:\n    retention:\n      time: 7d\n      size: 2GB\n",
    );
    expect(week.service).toEqual(month.service);
    expect(week.service?.argv.join(" ")).not.toContain("retention");
    const older = await monitor("3.10.0", 7);
    expect(older.config).not.toContain("storage");
    expect(older.service?.argv).toContain("--storage.tsdb.retention.time=7d");
  });

  it("stages every configuration file, so that monitors detect manual changes", async () => {
    const { part, run } = await begin();
    const files = part("h3").files.filter(({ path }) => /\.(yml|json|tmpl)$/.test(path));
    expect(files.map(({ path }) => path.replace(/.*\//, "")).sort()).toEqual([
      "alertmanager.yml",
      "messages.tmpl",
      "nodes.json",
      "prometheus.yml",
      "rules.yml",
    ]);
    for (const file of files) expect([file, run.staged?.has(file.digest)]).toEqual([file, true]);
    for (const file of files) expect(file).toMatchObject({ staged: true });
  });

  it("restarts nothing when a host is added, and updates both monitors", async () => {
    const [before, after] = [await begin(), await begin(HOSTS + NEW)];
    for (const name of ["h1", "h2", "h3"]) {
      const [old, now] = [before.part(name), after.part(name)];
      const digests = [old, now].map((part) =>
        part.services.map((service) => renderSupport("systemd", service, part).digest),
      );
      expect(digests[0]).toEqual(digests[1]);
      const changed = now.files.filter(({ digest }, index) => digest !== old.files[index]?.digest);
      expect(changed.map(({ path }) => path)).toEqual(
        name === "h2" ? [] : ["/opt/ringrift-p2p/monitoring/nodes.json"],
      );
    }
  });

  it("reports the expiry of other features' credentials to the monitors", async () => {
    const { run } = await begin();
    const rules = [...(run.staged?.values() ?? [])].filter((text) => text.includes("vector(1798"));
    expect(rules).toHaveLength(2);
    expect(rules[0]).toContain(
      "expr: vector(1798761600)\n        labels:\n          secret: a token",
    );
  });

  it("writes a webhook only to its own file", async () => {
    const { part, run } = await begin();
    const { secrets, ...open } = part("h1");
    expect(secrets.map(({ path, content }) => [path, content])).toEqual([
      ["/etc/ringrift/slack-webhook", `${WEBHOOK}\n`],
    ]);
    expect(JSON.stringify([open, ...(run.staged ?? []), part("h2")])).not.toContain("planted");
  });

  describe("Alertmanager's configuration", () => {
    const SECRET_FILE = "/etc/ringrift/alertmanager.yml";
    const receiverAt = (url: string) => ({ receiver: { webhook_configs: [{ url }] } });
    const configFlag = ({ services }: HostPart) =>
      services.find(({ name }) => name === "alertmanager")?.argv[1];
    afterEach(() => void (secretKeys = []));

    it.each([
      ["has a login", "https://ops:planted-word@pager.example/hook", []],
      ["was set with --secret", "https://pager.example/planted-word", ["p2p:monitoring"]],
    ])("is a secret file of the monitors if a receiver %s", async (_, url, encrypted) => {
      secretKeys = encrypted;
      const { part, run } = await begin(HOSTS, receiverAt(url));
      const { secrets, ...open } = part("h1");
      expect(secrets.find(({ path }) => path === SECRET_FILE)?.content).toContain(url);
      expect(configFlag(part("h1"))).toBe(`--config.file=${SECRET_FILE}`);
      expect(JSON.stringify([open, ...(run.staged ?? []), part("h2")])).not.toContain(
        "planted-word",
      );
    });

    it("is a plain file otherwise", async () => {
      const url = "https://pager.example/hook";
      const { part, run } = await begin(HOSTS, receiverAt(url));
      expect(part("h1").secrets.map(({ path }) => path)).not.toContain(SECRET_FILE);
      expect(configFlag(part("h1"))).toMatch(/^--config.file=\/opt\//);
      expect(JSON.stringify([...(run.staged ?? [])])).toContain(url);
    });
  });

  it("uses the named hosts, and rejects hosts that cannot be monitors", async () => {
    const { part } = await begin(HOSTS, { hosts: ["h2"] });
    expect(part("h2").tools.map(({ name }) => name)).toEqual(["prometheus", "alertmanager"]);
    expect(part("h1").tools).toEqual([]);
    await expect(begin(HOSTS, { hosts: ["h9"] })).rejects.toThrow(
      'p2p:monitoring.hosts: "h9" cannot be a monitor: the inventory has no such host',
    );
  });

  it("opens the exporter's port to monitors only when paths are off", async () => {
    const { part } = await begin(HOSTS + NEW, {}, false);
    const { reserved, services } = part("w1");
    const monitors = ["192.0.2.1", "192.0.2.3"];
    expect(reserved).toEqual([{ port: 8777, ipv4: monitors, ipv6: [] }]);
    expect(services[0]?.environment).toMatchObject({ OWN_PAGE: `8777,${monitors.join(",")}` });
    expect((await begin()).part("h2").reserved).toEqual([]);
  });
});
