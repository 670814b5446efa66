/** What preview, `fleet status` and Prometheus say about lab hosts, in common terms, and what each fault should make them say. */

import { readFileSync, rmSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { type FleetStatus } from "../../cli/shared/health/fleetStatus";
import { type HostStatus } from "../../cli/shared/health/hostStatus";
import { recapVariable } from "../../components/fleet/common/recapFile";
import { type Recap } from "../../components/fleet/report/report";
import { DISK_FREE_SHARE } from "../../components/host/notes/disk";
import { until } from "../../lab/fleet/until";
import { type FaultName, FAULTS } from "../../lab/hosts/faults";
import { type LabFleet } from "./labFleet";
import { queryOn } from "./monitoringLab";

/** By their login: systemd with sudo, systemd, supervisord, and a bare container. */
export const KINDS = { h4: "ubuntu", h6: "root", c1: "root", c2: "root" } as const;

/** `daemon` is a state of `fleet status`, or another text where a source says something unexpected. */
interface Verdict {
  readonly daemon: string;
  readonly isEdited?: boolean;
  readonly isDiskFull?: boolean;
  readonly lacksRoot?: boolean;
}

type Source = "preview" | "status" | "metrics";
type Verdicts = Record<Source, Verdict>;

const all = (verdict: Verdict): Verdicts => ({
  preview: verdict,
  status: verdict,
  metrics: verdict,
});
const HEALTHY = { daemon: "HEALTHY" };
const UNREACHABLE = { daemon: "UNREACHABLE" };
/** The metrics do not depend on SSH. Status then has the word of the daemon's peers. */
const NO_LOGIN = { preview: UNREACHABLE, status: { daemon: "IN THE MESH" }, metrics: HEALTHY };

const EXPECTED: Readonly<Record<FaultName, Verdicts>> = {
  "daemon-killed": all(HEALTHY),
  "daemon-missing-module": all({ daemon: "CRASHED without psutil" }),
  "unit-edited": all({ ...HEALTHY, isEdited: true }),
  cut: all(UNREACHABLE),
  off: all(UNREACHABLE),
  "stalled-sshd": NO_LOGIN,
  "disk-full": all({ ...HEALTHY, isDiskFull: true }),
  "slow-link": all(HEALTHY),
  "index-down": all(HEALTHY),
  // Preview compares nothing without root.
  "sudo-password": {
    preview: { ...UNREACHABLE, lacksRoot: true },
    status: { ...HEALTHY, lacksRoot: true },
    metrics: HEALTHY,
  },
  "wrong-user": NO_LOGIN,
  "login-waits": NO_LOGIN,
  "login-talks": all(HEALTHY),
  "one-session": all(HEALTHY),
  "port-taken": all({ daemon: "BLOCKED" }),
  "new-address": all(HEALTHY),
};

/** The fault of each host; null: none. */
export type Round = Readonly<Record<string, FaultName | null>>;

/** A login as root needs no sudo, and these hosts have no router. */
export function faultsFor(user: string): FaultName[] {
  const names = (Object.keys(FAULTS) as FaultName[]).filter((name) => name !== "new-address");
  return names.filter((name) => name !== "sudo-password" || user !== "root");
}

const PATIENCE = 300_000;
const PSUTIL = /No module named 'psutil'/;

function verdictOf(daemon: string, text: string, isEdited: boolean): Verdict {
  return {
    daemon: daemon === "CRASHED" && PSUTIL.test(text) ? "CRASHED without psutil" : daemon,
    ...(isEdited && { isEdited }),
    ...(/has less than \d+ % free/.test(text) && { isDiskFull: true }),
    ...(text.includes("passwordless sudo") && { lacksRoot: true }),
  };
}

async function askPreview(fleet: LabFleet): Promise<(host: string) => Verdict> {
  const file = fleet.lab.directory.file("recap.json");
  rmSync(file, { force: true });
  const before = fleet.environment;
  fleet.environment = { ...before, [recapVariable("preview")]: file };
  await fleet.pulumi("preview").finally(() => (fleet.environment = before));
  const { groups, notes } = JSON.parse(readFileSync(file, "utf8")) as Recap;
  return (host) => {
    const { kind = "", detail = "" } = groups.find(({ hosts }) => hosts.includes(host)) ?? {};
    const noted = notes.flatMap(({ note, hosts }) => (hosts.includes(host) ? [note] : []));
    const text = [detail, ...noted].join("; ");
    if (kind !== "planned") return verdictOf(kind.toUpperCase(), text, false);
    const changes = detail.split(", ");
    if (changes.includes("import psutil")) return { daemon: "CRASHED without psutil" };
    const rest = changes.filter((one) => !/^service (file|restart)/.test(one));
    return verdictOf(rest.length > 0 ? text : "HEALTHY", text, changes.includes("service file"));
  };
}

async function askStatus(fleet: LabFleet, round: Round): Promise<(host: string) => Verdict> {
  const { stdout } = await fleet.command("status", "--stack", "lab", "--json");
  const { hosts } = JSON.parse(stdout) as FleetStatus;
  return (host) => {
    const { state, detail, inMesh } = hosts.find((one) => one.host === host) as HostStatus;
    // For minutes, daemons list a peer that is gone.
    const isGone = round[host] === "cut" || round[host] === "off";
    const daemon = inMesh && !isGone ? "IN THE MESH" : state;
    return verdictOf(daemon, detail, detail.includes("changed by hand"));
  };
}

async function askMetrics(fleet: LabFleet, monitor: string): Promise<(host: string) => Verdict> {
  const found = await queryOn(
    fleet,
    monitor,
    `{__name__=~"p2p_daemon_state|p2p_daemon_error_info|p2p_drift_info"}
     or label_replace(up{job="node"} == 0, "state", "UNREACHABLE", "", "")
     or label_replace(p2p_disk_free_bytes / p2p_disk_size_bytes < ${DISK_FREE_SHARE}, "full", "yes", "", "")`,
  );
  return (host) => {
    const label = (name: string) =>
      found.find(({ metric }) => metric["node"] === host && name in metric)?.metric[name];
    return {
      ...verdictOf(label("state") ?? "", label("error") ?? "", label("what") !== undefined),
      ...(label("full") !== undefined && { isDiskFull: true }),
    };
  };
}

export async function breakHosts(fleet: LabFleet, round: Round): Promise<void> {
  for (const [host, fault] of Object.entries(round)) if (fault) await fleet.lab.break(host, fault);
}

/** Asks each source until it says what the faults should make it say: a killed daemon needs time, and so does a scrape. */
export async function expectVerdicts(
  fleet: LabFleet,
  monitor: string,
  round: Round,
): Promise<void> {
  const askers = {
    metrics: () => askMetrics(fleet, monitor),
    status: () => askStatus(fleet, round),
    preview: () => askPreview(fleet),
  };
  const byHost = (verdict: (host: string) => Verdict) =>
    Object.fromEntries(Object.keys(round).map((host) => [host, verdict(host)]));
  const [seen, wanted]: [Record<string, object>, Record<string, object>] = [{}, {}];
  const settle = async (source: Source): Promise<void> => {
    wanted[source] = byHost((host) => (round[host] ? EXPECTED[round[host]][source] : HEALTHY));
    const agrees = async () => {
      seen[source] = byHost(await askers[source]());
      return isDeepStrictEqual(seen[source], wanted[source]);
    };
    await until(agrees, PATIENCE, 2_000);
  };
  // The metrics are cheap to ask, and late: by then the hosts have settled.
  await awaitFreshMetrics(fleet, monitor, Object.keys(round));
  await settle("metrics");
  await Promise.all([settle("status"), settle("preview")]);
  expect({ round, ...seen }).toEqual({ round, ...wanted });
}

/** Most faults should change no metric, which a scrape from before them would not show. */
async function awaitFreshMetrics(
  fleet: LabFleet,
  monitor: string,
  hosts: readonly string[],
): Promise<void> {
  // The exporter's round, and a scrape after it.
  const since = Date.now() / 1000 + 10;
  const scraped = `timestamp(up{job="node",node=~"${hosts.join("|")}"}) > ${since}`;
  const isFresh = async () => (await queryOn(fleet, monitor, scraped)).length === hosts.length;
  expect(await until(isFresh, PATIENCE, 1_000)).toBe(true);
}
