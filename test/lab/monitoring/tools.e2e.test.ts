import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import {
  type AlertmanagerOptions,
  renderAlertmanager,
} from "../../../components/features/monitoring/alertmanager";
import {
  renderPrometheus,
  renderTargets,
} from "../../../components/features/monitoring/prometheus";
import { renderRules } from "../../../components/features/monitoring/rules";
import { type FleetPlan } from "../../../hosts/plan/types";
import { fillMonitoringCache } from "../../../lab/fleet/monitoringCache";
import { silent } from "../../../lab/fleet/progress";
import { PAIR } from "../../components/features/monitoring/pair";
import { daemonRuleTests } from "../../components/fleet/report/daemonCases";
import { limitRuleTests } from "../../components/fleet/work/cases";
import { problemRuleTests } from "../../components/fleet/work/problemCases";
import { planOf } from "../../components/host/plans";
import { onLab } from "../../onLab";

// Checks the generated configuration of Prometheus and Alertmanager with their own tools.

// The first run fills the cache, including a compiler.
jest.setTimeout(3_600_000);

const REACH = { kind: "forwarder", ownPort: 8778 } as const;

const ALL: AlertmanagerOptions = {
  slack: true,
  discord: true,
  watchdog: true,
  paired: true,
  templates: "messages.tmpl",
  receiver: { pagerduty_configs: [{ routing_key_file: "/etc/ringrift/receiver-secret" }] },
};

onLab("Prometheus' and Alertmanager's own tools", () => {
  let folder: string;
  let bin: string;

  beforeAll(async () => {
    bin = join(await fillMonitoringCache(silent), "bin");
    folder = mkdtempSync(join(tmpdir(), "monitoring-"));
    cpSync("test/components/features/monitoring/rules.test.yml", join(folder, "rules.test.yml"));
    cpSync("components/features/monitoring/messages.tmpl", join(folder, "messages.tmpl"));
    write("rules.yml", renderRules(PAIR));
  });

  afterAll(() => {
    if (folder) rmSync(folder, { recursive: true });
  });

  const write = (name: string, text: string) => writeFileSync(join(folder, name), text);
  const run = (tool: string, ...args: string[]) => {
    const done = spawnSync(join(bin, tool), args, { cwd: folder, encoding: "utf8" });
    return { status: done.status, output: `${done.stdout}${done.stderr}` };
  };
  const expectWell = (tool: string, ...args: string[]) => {
    const { status, output } = run(tool, ...args);
    // Compares the output, so that a failure shows the error.
    expect(status === 0 ? "" : output).toBe("");
  };

  it("accept the rules of every kind of monitor", () => {
    const alone = {
      ...PAIR,
      other: null,
      standsBy: false,
      forwarded: false,
      voters: { declared: [], quorum: 1 },
    };
    write("alone.yml", renderRules(alone));
    expectWell("promtool", "check", "rules", "rules.yml", "alone.yml");
  });

  it("fire every alert for its fault, and only then", () => {
    expectWell("promtool", "test", "rules", "rules.test.yml");
  });

  it("tell of nodes that do not work, with the causes that fleet status names", () => {
    cpSync("test/components/fleet/work/alerts.test.yml", join(folder, "work.test.yml"));
    write("limits.test.yml", JSON.stringify(limitRuleTests()));
    expectWell("promtool", "test", "rules", "work.test.yml", "limits.test.yml");
  });

  it("tell of the problems that fleet status --strict fails for", () => {
    cpSync("test/components/fleet/work/problemAlerts.test.yml", join(folder, "messages.test.yml"));
    write("problems.test.yml", JSON.stringify(problemRuleTests()));
    expectWell("promtool", "test", "rules", "messages.test.yml", "problems.test.yml");
  });

  it("tell of the daemons that fleet status calls down, from the exporter's own samples", () => {
    write("daemons.test.yml", JSON.stringify(daemonRuleTests()));
    expectWell("promtool", "test", "rules", "daemons.test.yml");
  });

  it("judge a self-managed node by what the others report", () => {
    const members = [{ name: "studio", provider: "local", voter: true }];
    const voters = { declared: ["h1", "h2", "studio"], quorum: 2 };
    write("members.yml", renderRules({ ...PAIR, voters, members }));
    cpSync("test/components/features/selfManaged/alerts.test.yml", join(folder, "alerts.test.yml"));
    expectWell("promtool", "test", "rules", "alerts.test.yml");
  });

  it("name a lost leader, and do not warn for ever about two voters", () => {
    const voters = { declared: ["h1", "h2"], quorum: 2 };
    write("small.yml", renderRules({ ...PAIR, voters, leader: "h1" }));
    cpSync("test/components/features/monitoring/small.test.yml", join(folder, "small.test.yml"));
    expectWell("promtool", "test", "rules", "small.test.yml");
  });

  it("tell when fleet repair stops, or never starts", () => {
    write("repair.yml", renderRules({ ...PAIR, repairMinutes: 10 }));
    cpSync("test/components/features/repair/alerts.test.yml", join(folder, "repair.test.yml"));
    expectWell("promtool", "test", "rules", "repair.test.yml");
  });

  it("accept Prometheus' configuration and its list of nodes", () => {
    const host = planOf();
    const plan = { hosts: new Map([[host.name, host]]) } as unknown as FleetPlan;
    const files = { rules: "rules.yml", targets: "nodes.json" };
    write("nodes.json", renderTargets(plan, REACH));
    write("prometheus.yml", renderPrometheus(host, files, REACH));
    expectWell("promtool", "check", "config", "prometheus.yml");
  });

  it("accept Alertmanager's configuration with any receiver", () => {
    const none = { slack: false, discord: false, watchdog: false, paired: false, receiver: {} };
    write("all.yml", renderAlertmanager(ALL));
    write("none.yml", renderAlertmanager({ ...ALL, ...none }));
    expectWell("amtool", "check-config", "all.yml", "none.yml");
  });

  it.each([
    ["people", ["alertname=NodeDown", "severity=warning", "provider=vast"]],
    ["people", ["alertname=Drift", "severity=info"]],
    ["watchdog", ["alertname=Watchdog", "severity=none"]],
    ["nobody", ["alertname=StandBy", "severity=none"]],
    ["nobody", ["alertname=PrometheusSilent", "severity=critical"]],
  ])("send alerts to %s that have %j", (receiver, labels) => {
    write("all.yml", renderAlertmanager(ALL));
    const file = "--config.file=all.yml";
    expectWell(
      "amtool",
      "config",
      "routes",
      "test",
      file,
      `--verify.receivers=${receiver}`,
      ...labels,
    );
  });
});
