/** Finds old daemons that are still in contact with other nodes, but that no run can replace, such as a laptop's. Pure. */

import { isGone } from "../../../hosts/plan/action";
import { formerId } from "../../host/oldDaemon";
import { splitPatterns } from "../common/limit";
import { INSTALLED_VARIABLE } from "../common/overrides";
import { wasDeployed } from "../run/dropped";
import { type RunStart } from "../run/hooks";
import { type Task } from "../run/task";
import { type PlainOutputs } from "../state/outputs";
import { readState } from "../state/read";
import { GRACE_SECONDS } from "../voters/leadership";
import { seesAlive } from "../voters/quorum";

export interface HeardDaemon {
  /** This is its host's name, or else its node ID. */
  readonly name: string;
  /** Says why no run replaces it. */
  readonly kind: "skipped" | "retired" | "unlisted" | "unreachable" | "self-managed";
  /** These hosts hear it now. */
  readonly by: readonly string[];
}

export interface HeardDaemons {
  readonly now: readonly HeardDaemon[];
  /** These were heard only in earlier runs. They may have been stopped, or their machine may sleep. */
  readonly silent: readonly string[];
  /** The next run of the takeover needs this. It is undefined if it would be empty. */
  readonly memory?: PlainOutputs["heardDaemons"];
}

export const NONE_HEARD: HeardDaemons = { now: [], silent: [] };

/** Returns the old daemons that a takeover must not cut off without permission. A retired host's daemon needs none. */
export const toKeep = (heard: readonly HeardDaemon[]): string[] =>
  heard.flatMap(({ name, kind }) => (kind === "retired" ? [] : name));

const sorted = (...lists: (readonly string[])[]): string[] => [...new Set(lists.flat())].sort();

export function findHeardDaemons(tasks: readonly Task[], start: RunStart): HeardDaemons {
  const { config } = start;
  const stored = readState(config.scope.lastOutputs, "heardDaemons").heardDaemons;
  const hasOld = tasks.some(({ facts }) => facts?.oldDaemon);
  if (config.state !== "present" || !(config.takeover || hasOld || stored)) return NONE_HEARD;
  const last = stored ?? { formerIds: {}, installed: [], heard: [] };
  const hostOf = new Map([...Object.entries(last.formerIds), ...formerIds(start, tasks)]);
  const earlier = last.heard.map((id) => hostOf.get(id) ?? id);
  const selfManaged = selfManagedHosts(start);
  const installed = sorted(
    last.installed,
    selfManaged.filter((name) => isInstalled(name, start)),
  );
  const heard = tasks.flatMap((task) =>
    idsHeardBy(task)
      .map((id) => hostOf.get(id) ?? skippedHostOf(id, start) ?? id)
      .filter((name) => !task.facts?.paths || isKnownOldDaemon(name, earlier, start))
      .map((name) => ({ name, by: task.name })),
  );
  const probed = new Map(tasks.map(({ name, facts }) => [name, facts]));
  const describe = (name: string): HeardDaemon[] => {
    const kind = installed.includes(name) ? undefined : kindOf(name, probed.get(name), start);
    const by = heard.flatMap((one) => (one.name === name ? one.by : []));
    return kind ? [{ name, kind, by }] : [];
  };
  const now = sorted(
    heard.map(({ name }) => name),
    haveJustStarted(tasks) ? earlier : [],
  ).flatMap(describe);
  const names = now.map(({ name }) => name);
  const silent = earlier
    .flatMap(describe)
    .flatMap(({ name }) => (names.includes(name) || selfManaged.includes(name) ? [] : name));
  const memory = { formerIds: Object.fromEntries(hostOf), installed, heard: sorted(names, silent) };
  const isEmpty = hostOf.size + installed.length + memory.heard.length === 0;
  return { now, silent, ...(!isEmpty && { memory }) };
}

function selfManagedHosts({ plan }: RunStart): string[] {
  return [...plan.hosts.values()].flatMap((host) =>
    host.action === "deploy" && host.selfManaged ? host.name : [],
  );
}

/** Returns the IDs of the nodes that the host's daemon is in contact with. */
function idsHeardBy({ name, facts }: Task): string[] {
  return (facts?.status?.alive ?? []).filter((id) => seesAlive(name, facts, id));
}

/**
 * Returns whether a peer of a host with a forwarder is an old daemon, and not a machine that has joined by itself. It is
 * if an earlier run has found it, or if it is the controller's or a skipped voter's.
 */
function isKnownOldDaemon(name: string, earlier: readonly string[], { plan }: RunStart): boolean {
  const host = plan.hosts.get(name);
  if (host?.action === "deploy" && host.selfManaged) return false;
  if (earlier.includes(name) || host?.skipKind === "on-localhost") return true;
  return host?.action === "skip" && plan.voters.declared.includes(name);
}

/** Returns whether the takeover has just restarted the daemons. They have forgotten their peers, so silence proves nothing. */
function haveJustStarted(tasks: readonly Task[]): boolean {
  const running = tasks.filter(({ facts }) => facts?.health?.status === 200 && !facts.paths);
  // The voters' uptime counts, because every node calls them, while a worker may never hear from an old daemon.
  const voters = running.filter(({ isVoter }) => isVoter);
  const isYoung = ({ facts }: Task) => (facts?.health?.uptimeSeconds ?? Infinity) < GRACE_SECONDS;
  return running.length > 0 && (voters.length > 0 ? voters : running).every(isYoung);
}

/** Recognizes a skipped host in an ID such as `Laptop.local`, because no probe can ask its daemon. */
function skippedHostOf(id: string, { plan }: RunStart): string | undefined {
  const host = plan.hosts.get(id) ?? plan.hosts.get(id.toLowerCase().replace(/\..*/, ""));
  return host?.action === "skip" ? host.name : undefined;
}

const isInstalled = (name: string, { previous }: RunStart): boolean =>
  previous.hosts[name]?.folder?.confirmed ??
  splitPatterns(process.env[INSTALLED_VARIABLE] ?? "").includes(name);

/** Returns the node IDs that are no host's name, each with the host whose old daemon has it. */
function formerIds({ plan }: RunStart, tasks: readonly Task[]): [string, string][] {
  const leader = plan.coordinator;
  const isLeaderUnseen = !tasks.some(({ name, facts }) => name === leader && facts);
  // The ID that a host reports for itself comes last, so that it overrides what the others call the leader.
  const pairs = [
    ...(isLeaderUnseen ? tasks : []).map(({ facts }) => [facts?.health?.leaderId, leader]),
    ...tasks.map(({ name, facts }) => [
      formerId(name, facts) ?? facts?.oldDaemon?.told["--node-id"],
      name,
    ]),
  ];
  return pairs.flatMap(([id, host]) => (id && host && !plan.hosts.has(id) ? [[id, host]] : []));
}

/** Returns why no run can replace a daemon. It is undefined if the daemon is ours, or if the takeover will replace it. */
function kindOf(
  name: string,
  facts: Task["facts"],
  { plan, shardPlan, previous }: RunStart,
): HeardDaemon["kind"] | undefined {
  const host = plan.hosts.get(name);
  const last = previous.hosts[name];
  if (host && !shardPlan.hosts.has(name)) return undefined;
  if (host?.action === "deploy" && (facts || name === plan.coordinator)) return undefined;
  if (facts && !facts.oldDaemon) return undefined;
  // A self-managed host counts as deployed as soon as any daemon of its name is heard.
  if (host?.action === "deploy" && host.selfManaged) return "self-managed";
  if (wasDeployed(last) && !last?.folder) return undefined;
  if (!host) return "unlisted";
  if (host.action === "deploy") return "unreachable";
  return isGone(host) ? "retired" : "skipped";
}
