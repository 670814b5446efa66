/**
 * At the end of a run, deletes the devices of hosts that have left, names those that stay, and records all of them.
 * Example: gpu-2 is retired while the API is down. Its device stays in the output `tailnet.devices`, and the next run
 * deletes it.
 * Rules: components/features/tailnet/ownership/README.md
 */

import * as pulumi from "@pulumi/pulumi";
import pLimit from "p-limit";
import { type Notice } from "../../../fleet/conditions/notice";
import { type Revocation } from "../../../fleet/membership/revoked";
import { isInOtherFleet } from "../../../fleet/membership/tasks";
import { announce, warn } from "../../../fleet/resources/previewLog";
import { noteOwnWork } from "../../../fleet/resources/stackRun";
import { type RunEnd, type RunStart } from "../../../fleet/run/hooks";
import { isActivated, type Task, type TaskResult } from "../../../fleet/run/task";
import { readSettings } from "../../../fleet/settings/fleetSettings";
import { type DeviceRecord } from "../../../fleet/state/tailnet";
import { isLeaving } from "../../../host/join";
import { type TailnetApi } from "../api";
import {
  type Fate,
  fateOf,
  hadLeft,
  leftOverNotices,
  recordsToKeep,
  strayDevices,
} from "../ownership/departures";
import { type TailnetEvidence, idOf, withJoin } from "../ownership/evidence";
import { type KnownDevice, knownDevices } from "../ownership/knownDevices";
import { mayDelete } from "../ownership/owner";
import { evidenceOf } from "../run/evidence";
import { apiResultOf, type TailnetSurvey } from "../survey";
import { tailnetApi } from "./settings";

export interface SettledDevices {
  /** These records are stored for the next run. */
  readonly records: readonly DeviceRecord[];
  readonly notices: readonly Notice[];
}

const NO_DEVICES: SettledDevices = { records: [], notices: [] };

const PARALLEL_DELETIONS = 4;

type Judged = KnownDevice & { readonly fate: Fate };

/** @param survey is null while `p2p:tailnet` is off, which makes hosts log out too */
export async function settleDevices(
  start: RunStart,
  end: RunEnd,
  survey: TailnetSurvey | null,
  revocationOf: (host: string) => Revocation,
): Promise<SettledDevices> {
  const loggedOut = hostsWhere(end, hasLoggedOut);
  if (!survey && loggedOut.length === 0 && !start.previous.tailnet.devices) return NO_DEVICES;
  const ofOtherShards = [...start.plan.hosts.keys()].filter((host) => isInOtherShard(host, start));
  const recordedHosts = [
    ...Object.keys(start.previous.hosts),
    ...(start.previous.tailnet.devices ?? []).map(({ host }) => host),
  ];
  const isUninstall = start.config.state === "absent";
  const events = {
    loggedOut,
    uninstalled: isUninstall ? hostsWhere(end, (task) => losesAllDevices(task, end)) : [],
    deployed: hostsWhere(end, (_, result) => isActivated(result)),
    moved: [...hostsWhere(end, isInOtherFleet), ...ofOtherShards],
    // An uninstall may be repeated on an empty stack, where only a name would tie a device to its host.
    leftEarlier: [...start.plan.hosts.keys(), ...recordedHosts].filter(
      (host) => isUninstall || hadLeft(host, start),
    ),
  };
  const when = (host: string) => (ofOtherShards.includes(host) ? "later" : revocationOf(host));
  const judge = (evidence: TailnetEvidence): Judged[] =>
    knownDevices(evidence, events)
      .filter((known) => concernsStack(known, start))
      .map((known) => ({ ...known, fate: fateOf(known, when(known.host), evidence) }));

  const evidence = evidenceAfterJoins(start, end, survey);
  const remaining = await deleteDue(start, evidence, judge, isManagedPolicyUnread(start, survey));
  for (const { host, fate } of remaining)
    if (fate.kind === "kept" && !hadLeft(host, start))
      warn(`tailnet: ${host} has left, but keeps its device: ${fate.why}`);
  const own = remaining.filter(({ owner }) => owner !== "other-stack");
  const strays = start.config.fromVoters ? [] : strayDevices(evidence, isUninstall);
  // A device that is due and still there waits for the API, so nobody has to delete it by hand.
  const waiting = start.config.tailnet ? own.filter(isDue) : [];
  const reason = `these hosts keep their devices until a run can delete them: ${hostsOf(waiting)}`;
  const staying = own.filter(
    (one) => !waiting.includes(one) && !start.vanished?.includes(one.host),
  );
  const isLeftAlone = (host: string): boolean => isUninstall && !end.mayStillRun(host);
  return {
    records: recordsToKeep(own, evidence),
    notices: [
      ...(waiting.length > 0 ? [{ light: "green", reason, leftover: "failed" } as const] : []),
      ...leftOverNotices(staying, strays, evidence, isLeftAlone),
    ],
  };
}

function hostsWhere(
  { tasks, results }: RunEnd,
  test: (task: Task, result?: TaskResult) => boolean,
): string[] {
  return [...tasks].flatMap(([name, task]) => (test(task, results.get(name)) ? name : []));
}

function hasLoggedOut({ facts, prepare }: Task, result?: TaskResult): boolean {
  if (!result || !facts || !isLeaving(prepare.spec, facts)) return false;
  const { activate, prepare: prepared } = result;
  if (prepare.spec.state === "absent")
    return activate.kind === "verdict" && activate.verdict.outcome === "absent";
  return prepared.kind === "verdict" && prepared.verdict.ok;
}

/**
 * Returns whether a host is clean after this run, and has no tailscaled left that could use a device. The host's report
 * also counts if an interrupted run has uninstalled it, and has recorded nothing.
 */
function losesAllDevices({ name, facts, prepare, skipped }: Task, end: RunEnd): boolean {
  if (!facts || skipped !== undefined || end.mayStillRun(name)) return false;
  const hasOwnTailscaled = Boolean(facts.ownTailscaled) || facts.tailnet?.ours === false;
  return isLeaving(prepare.spec, facts) || !hasOwnTailscaled;
}

/** Returns whether this stack tracks a device. One of another shard's host counts only if recorded, and unused by SSH. */
function concernsStack({ host, record }: KnownDevice, start: RunStart): boolean {
  if (!isInOtherShard(host, start)) return true;
  const { devices = [], sshHosts = [] } = start.previous.tailnet;
  return devices.some(({ address }) => address === record.address) && !sshHosts.includes(host);
}

const isInOtherShard = (host: string, { plan, shardPlan }: RunStart): boolean =>
  plan.hosts.has(host) && !shardPlan.hosts.has(host);

function evidenceAfterJoins(
  start: RunStart,
  { tasks, results }: RunEnd,
  survey: TailnetSurvey | null,
): TailnetEvidence {
  const seen = new Map([...tasks].map(([name, { facts }]) => [name, facts]));
  return [...results].reduce(
    (evidence, [host, { join }]) => {
      const joined = join.kind === "verdict" ? join.verdict.tailnet : undefined;
      return joined?.addresses[0] ? withJoin(evidence, host, joined) : evidence;
    },
    evidenceOf(start, survey, seen),
  );
}

function isManagedPolicyUnread({ config }: RunStart, survey: TailnetSurvey | null): boolean {
  if (!survey || "value" in survey.policy) return false;
  // The stack with the voters manages the policy for all shards.
  const { tailnet } = config.fromVoters
    ? readSettings(config.fromVoters.settings).settings
    : config;
  return tailnet?.policy.manage === true;
}

const isDue = ({ fate }: Judged): boolean => fate.kind === "deleted";
const hostsOf = (devices: readonly Judged[]): string =>
  [...new Set(devices.map(({ host }) => host))].sort().join(", ");

/** Deletes the devices that are due, and returns the others. A run takes minutes, so it judges by a new list, which also has the IDs of new devices. */
async function deleteDue(
  start: RunStart,
  evidence: TailnetEvidence,
  judge: (evidence: TailnetEvidence) => Judged[],
  isPolicyUnread: boolean,
): Promise<Judged[]> {
  const expected = judge(evidence);
  const candidates = expected.filter((one) => isDue(one) || one.record.isLoggedOut);
  if (candidates.length === 0 && (!evidence.devices || expected.every(({ record }) => record.id)))
    return expected;
  const api = await tailnetApi(start.config);
  if (api === null) {
    warnOfFailure(
      candidates,
      "there are no credentials to delete devices with; use the admin console",
    );
    return expected.filter((one) => !candidates.includes(one));
  }
  const advice = start.config.tailnet ? "the next run retries it" : "use the admin console";
  const listed = await apiResultOf(api.devices());
  if ("why" in listed) {
    warnOfFailure(candidates, `${listed.why}; ${advice}`);
    return expected;
  }
  const judged = judge({ ...evidence, devices: listed.value });
  const due = judged.filter(
    (one) => isDue(one) && mayDelete(one.owner, one.record, isPolicyUnread),
  );
  warnOfFailure(
    judged.filter((one) => isDue(one) && !due.includes(one)),
    `without the policy, it is not known whether another fleet uses their devices; ${advice}`,
  );
  if (due.length === 0) return judged;
  const deleted = pulumi.runtime.isDryRun()
    ? announceDeletion(due, start)
    : await deleteDevices(due, api, advice);
  return judged.filter((one) => !deleted.includes(one));
}

function announceDeletion(due: Judged[], { previous }: RunStart): Judged[] {
  const losingSsh = hostsOf(due.filter(({ host }) => previous.tailnet.sshHosts?.includes(host)));
  const ssh = losingSsh && `, which ends SSH to ${losingSsh}`;
  announce(`tailnet: up deletes the devices of ${hostsOf(due)}${ssh}`, "irreversible");
  noteOwnWork();
  return due;
}

/** Returns the devices that were deleted. */
async function deleteDevices(
  due: readonly Judged[],
  api: TailnetApi,
  advice: string,
): Promise<Judged[]> {
  const limit = pLimit(PARALLEL_DELETIONS);
  const results = await Promise.all(
    due.map(({ device }) => limit(() => apiResultOf(api.deleteDevice(idOf(device))))),
  );
  const reasons = results.map((result) => ("why" in result ? result.why : undefined));
  const withFailure = (why?: string) => due.filter((_, index) => reasons[index] === why);
  // An error usually affects all of them, so it is reported once.
  for (const why of new Set(reasons))
    if (why === undefined)
      void pulumi.log.info(`tailnet: deleted the devices of ${hostsOf(withFailure(undefined))}`);
    else warnOfFailure(withFailure(why), `${why}; ${advice}`);
  return withFailure(undefined);
}

function warnOfFailure(devices: readonly Judged[], why: string): void {
  const loggedOut = hostsOf(devices.filter(({ record }) => record.isLoggedOut));
  const loggedIn = hostsOf(devices.filter(({ record }) => !record.isLoggedOut));
  if (loggedOut)
    warn(
      `tailnet: logged out, but still listed there until they are deleted: ${loggedOut}: ${why}`,
    );
  if (loggedIn) warn(`tailnet: left the fleet, but still in the tailnet: ${loggedIn}: ${why}`);
}
