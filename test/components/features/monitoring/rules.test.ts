import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import { renderRules } from "../../../../components/features/monitoring/rules";
import { PAIR } from "./pair";

interface Rules {
  readonly groups: readonly { readonly rules: readonly { readonly alert?: string }[] }[];
}

interface Tests {
  readonly tests: readonly {
    readonly alert_rule_test?: readonly { alertname: string; exp_alerts: unknown[] }[];
  }[];
}

describe("every alert", () => {
  const { groups } = parse(renderRules({ ...PAIR, repairMinutes: 60 })) as Rules;
  const named = groups.flatMap(({ rules }) => rules.flatMap(({ alert }) => alert ?? []));
  const alerts = [...new Set(named)].sort();

  it("has a test that fires it", () => {
    const fired = [
      "rules.test.yml",
      "../repair/alerts.test.yml",
      "../../fleet/work/alerts.test.yml",
      "../../fleet/work/problemAlerts.test.yml",
    ]
      .flatMap((file) => (parse(readFileSync(join(__dirname, file), "utf8")) as Tests).tests)
      .flatMap(({ alert_rule_test: found = [] }) => found)
      .filter(({ exp_alerts: expected }) => expected.length > 0)
      .map(({ alertname }) => alertname);
    expect([...new Set(fired)].sort()).toEqual(alerts);
  });

  it("has a section in the runbook", () => {
    const page = readFileSync("docs/runbook.md", "utf8");
    const sections = [...page.matchAll(/^### (\w+)$/gm)].map(([, name]) => name).sort();
    // Alerts that do not come from Prometheus: the exporter sends the first, commands the others.
    expect(sections).toEqual(
      [...alerts, "PrometheusSilent", "PreviewDrift", "RepairLocked"].sort(),
    );
  });
});
