import { readMonitoring } from "../readers";

const SUM = "a".repeat(64);
const PINS = {
  prometheus: { version: "3.13.7", sha256: { x86_64: SUM, aarch64: null } },
  alertmanager: { version: "0.35.1", sha256: { x86_64: SUM, aarch64: SUM } },
};

function read(raw: Record<string, unknown>) {
  const mistakes: string[] = [];
  const settings = readMonitoring(raw, (key, expected, got) =>
    mistakes.push(`${key}: expected ${expected}, got ${JSON.stringify(got)}`),
  );
  return { settings, mistakes };
}

describe("p2p:monitoring", () => {
  it.each([[{}], [{ enabled: false }]])("is off by default: %j", (raw) => {
    expect(read(raw)).toEqual({ settings: null, mistakes: [] });
  });

  it("requires the two programs' pins, and has defaults for the rest", () => {
    expect(read(PINS)).toEqual({
      mistakes: [],
      settings: {
        ...PINS,
        hosts: [],
        port: 8777,
        retention: { days: 30, size: "2GB" },
        runbook: "docs/runbook.md",
        receiver: {},
        alerts: {
          noWorkMinutes: 10,
          gpuIdleMinutes: 30,
          stalledMinutes: 10,
          gameMinutes: 120,
          modelMinutes: 1440,
          trainingFileMinutes: 1440,
          promotedModelMinutes: 4320,
          completionMinutes: 60,
          claimMinutes: 10,
        },
      },
    });
  });

  it.each([
    [{ hosts: ["a", "b", "c"] }, 'monitoring.hosts: expected one or two hosts, got ["a","b","c"]'],
    [
      { host: ["a"] },
      'monitoring: expected only enabled, prometheus, alertmanager, hosts, port, retention, runbook, receiver, alerts (did you mean "hosts"?), got "host"',
    ],
    [
      { prometheus: { ...PINS.prometheus, version: "2.53.0" } },
      'monitoring.prometheus.version: expected 3.5.0 or newer, got "2.53.0"',
    ],
    [
      { alertmanager: { version: "0.35.1", sha256: {} } },
      "monitoring.alertmanager.sha256: expected the archive's checksum for x86_64 or aarch64, got {}",
    ],
    [
      { retention: { size: "2 gigabytes" } },
      'monitoring.retention.size: expected a size such as 2GB, got "2 gigabytes"',
    ],
    [
      { alerts: { gameMinutes: "2h" } },
      'monitoring.alerts.gameMinutes: expected an integer from 1 to 525600, got "2h"',
    ],
    [
      { runbook: "our wiki" },
      'monitoring.runbook: expected the URL of your copy of docs/runbook.md, got "our wiki"',
    ],
    [
      { receiver: { pagerduty: [] } },
      `monitoring.receiver: expected Alertmanager's integrations, such as pagerduty_configs, got {"pagerduty":[]}`,
    ],
  ])("reports %j", (changes, mistake) => {
    expect(read({ ...PINS, ...changes })).toEqual({ settings: null, mistakes: [mistake] });
  });
});
