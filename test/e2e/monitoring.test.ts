import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { until } from "../../lab/fleet/until";
import { randomNumbers } from "../conformance/random";
import { onLab } from "../onLab";
import { Cuts } from "./cuts";
import { lastRecap, recapWith } from "./failedChecks";
import { type LabFleet } from "./labFleet";
import { FIRST, isQuiet, PSUTIL, SECOND, startMonitored } from "./monitoredFleet";
import {
  HOSTS as ALL_HOSTS,
  monitoringLab,
  MONITORS,
  queryOn,
  withReceiver,
} from "./monitoringLab";
import { type Receiver } from "./receiver";
import { breakHosts, expectVerdicts, faultsFor, KINDS, type Round } from "./verdicts";

// The real Prometheus and Alertmanager on two hosts of a lab; a fake receiver stands in for Slack, Discord and the dead
// man's switch, so their handling of messages is not covered.

/** How long the healthy fleet is watched, with the real delays. */
const QUIET_MINUTES = Number(process.env["MONITORING_QUIET_MINUTES"] ?? 0);
jest.setTimeout(1_800_000 + QUIET_MINUTES * 60_000);

/** h5 is of the same kind as h6. */
const HOSTS = ALL_HOSTS.filter((host) => host !== "h5");
const seed = Number(process.env["FAULT_SEED"] ?? Date.now() % 1_000_000);

const SERVICES = ["exporter", "prometheus", "alertmanager"];

onLab("monitoring", () => {
  let fleet: LabFleet;
  let receiver: Receiver;
  const folder = mkdtempSync(join(tmpdir(), "monitoring-lab-"));

  const query = (host: string, expression: string) => queryOn(fleet, host, expression);
  const pids = (host: string) => {
    const units = SERVICES.map((name) => `ringrift-p2p-${name}`).join(" ");
    return fleet.on(host, `systemctl show -p MainPID --value ${units} | grep .`);
  };

  beforeAll(async () => {
    fleet = await monitoringLab(folder, [], HOSTS);
    receiver = await withReceiver(fleet);
    fleet.edit(["hosts", "h6", "status"], "offline");
    await startMonitored(fleet, receiver, HOSTS);
  });

  afterAll(async () => {
    (receiver as Receiver | undefined)?.stop();
    await (fleet as LabFleet | undefined)?.lab.down();
    rmSync(folder, { recursive: true, force: true });
  });

  it("adds a new host without a restart, and then finds no change", async () => {
    const before = await Promise.all(MONITORS.map(pids));
    fleet.edit(["hosts", "h6", "status"], "ready");
    await fleet.mustUp();
    expect((await lastRecap(fleet)).failedChecks).toBeUndefined();
    for (const host of MONITORS) {
      const seesAll = async () =>
        (await query(host, 'up{job="node"} == 1')).length === HOSTS.length;
      expect([host, await until(seesAll, 120_000, 1_000)]).toEqual([host, true]);
    }
    expect(await Promise.all(MONITORS.map(pids))).toEqual(before);
    expect(await fleet.steps()).toEqual([]);
  });

  it("sends no alert for a healthy fleet, and reports to the dead man's switch", async () => {
    for (const host of MONITORS)
      expect([host, await until(() => isQuiet(fleet, host), 300_000, 2_000)]).toEqual([host, true]);
    const from = receiver.messages.length;
    const signs = () => receiver.told("/watchdog", from).map((message) => message.from);
    expect(await until(() => new Set(signs()).size === 2, 180_000, 1_000)).toBe(true);
    await sleep(QUIET_MINUTES * 60_000);
    expect(receiver.messages.filter(({ path }) => path !== "/watchdog")).toEqual([]);
  });

  // The faults stay, so later tests can only use the voters. The alert's delays are the real ones.
  it(`tells of a missing module under supervisord, and agrees with preview and status on three more faults (seed ${seed})`, async () => {
    const random = randomNumbers(seed);
    const drawn = Object.entries(KINDS).map(([host, user]) => {
      const faults = faultsFor(user);
      return [host, faults[Math.floor(random() * faults.length)]];
    });
    const round = { ...Object.fromEntries(drawn), c1: "daemon-missing-module" } as Round;
    await breakHosts(fleet, round);
    await expectVerdicts(fleet, FIRST, round);
    // A crash loop inhibits the other alert, as soon as it is counted.
    const title = /^1 × Daemon(CrashLoop|MissingModule) at vast$/;
    expect((await receiver.heard("/slack", title, 600))?.text).toMatch(PSUTIL);
  });

  // After the tests of messages, because it raises alerts.
  it("names a host that a monitor cannot read", async () => {
    const cuts = new Cuts(fleet.lab, FIRST);
    await cuts.set(`ip saddr ${cuts.address(SECOND)} ip daddr ${cuts.address("h3")}`);
    // A preview costs much more than a query, so it runs only once the monitor has noticed.
    const hasNoticed = async () =>
      (await query(SECOND, 'up{job="node",node="h3"} == 0')).length > 0;
    expect(await until(hasNoticed, 300_000, 2_000)).toBe(true);
    const named = new RegExp(
      `Not working:.* monitor ${SECOND} to [^:]*h3[^:]*: (no route|timed out)`,
    );
    expect(await recapWith(named, () => fleet.pulumi("preview"))).toMatch(named);
  });
});
