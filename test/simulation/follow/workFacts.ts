/** Has the facts about work and paths by which `fleet status` judges, and that simulated hosts lack. */

import { type Facts } from "../../../components/host/facts";
import { type Queue } from "../../../components/host/facts/queue";
import { type WorkFact } from "../../../components/host/facts/work";
import { type FactsRequest } from "../../../components/host/spec";
import { leads, type SimulatedHost } from "../../../lab/simulation/host";

type Paths = NonNullable<Facts["paths"]>;

const HOUR_SECONDS = 3600;

const fullQueue = (leader: string): Queue => ({
  leader,
  error: null,
  windowSeconds: HOUR_SECONDS,
  pending: 40,
  running: 3,
  completed: 12,
  failed: 0,
  failedInARow: 0,
  completedAgeSeconds: 200,
  pendingAgeSeconds: 900,
  lastError: null,
  types: [{ type: "training", pending: 40, running: 3, completed: 12, failed: 0, lastError: null }],
  nodes: [],
  nodesOmitted: 0,
  claims: [],
});

/** Returns a forwarder's report with its path to each of the other voters. */
function pathsTo(voters: readonly SimulatedHost[], { node, paths }: Facts): Facts["paths"] {
  const pathTo = ({ name, fault, answers }: SimulatedHost): Paths["watched"][string] =>
    fault === "off"
      ? { active: null, up: [], down: { direct: "timed out" }, daemon: null }
      : {
          ...paths?.watched[name],
          active: "direct",
          up: ["direct"],
          down: {},
          daemon: answers ? "up" : "connection refused",
        };
  const watched = voters
    .filter(({ name }) => name !== node)
    .map((one) => [one.name, pathTo(one)] as const);
  const cutOff = watched.flatMap(([name, { active }]) => (active ? [] : name));
  return paths && { ...paths, watched: Object.fromEntries(watched), cutOff };
}

/** Adds what a daemon that works reports. Only workers have a GPU. */
export function withWork(
  found: Facts,
  { work: asked }: FactsRequest,
  host: SimulatedHost,
  voters: readonly SimulatedHost[],
): Facts {
  if (!asked) return found;
  const facts = { ...found, paths: pathsTo(voters, found) };
  const leader = voters.find((one) => one.answers && leads(one));
  const now = Date.now();
  const at = new Date(now).toISOString();
  const service = facts.service && { ...facts.service, startedAt: now / 1000 - HOUR_SECONDS };
  if (!host.answers) return { ...facts, at, service };
  const [hasGpu, trains] = [host.name.startsWith("w"), host.jobs.length > 0];
  const readsQueue = leader && (leader === host || asked.queueOf?.includes(leader.name));
  const limit = (name: string, usual: number) =>
    Number(host.setting(`RINGRIFT_P2P_${name}`) || usual);
  const work: WorkFact = {
    selfplayJobs: hasGpu || leads(host) ? 0 : 2,
    trainingJobs: host.jobs.length,
    gpuPercent: hasGpu ? (trains ? 97 : 0) : null,
    gpuMemoryPercent: hasGpu ? (trains ? 60 : 0) : null,
    cpuPercent: 35,
    memoryPercent: 30,
    diskPercent: 60,
    memoryGb: 128,
    gameAgeSeconds: 120,
    modelAgeSeconds: 1800,
    agesEstimated: false,
    trainingFileAgeSeconds: 600,
    promotedModelAgeSeconds: 1800,
    seesGpu: hasGpu || null,
    claimProcesses: host.jobs.length,
    ...(readsQueue && { queue: fullQueue(leader.name) }),
    limits: {
      diskPercent: limit("DISK_WARNING_THRESHOLD", 70),
      memoryPercent: 75,
      minMemoryGb: limit("MIN_MEMORY_GB", 64),
    },
    expected: {
      selfplay: asked.switches?.selfplay ?? !leads(host),
      training: hasGpu && (asked.switches?.training ?? true),
    },
    isCoordinator: leads(host),
  };
  return { ...facts, at, service, work };
}

type Change = (facts: Facts) => Partial<Facts>;

export const inWork =
  (changes: Partial<WorkFact>): Change =>
  ({ work }) => ({ work: work && { ...work, ...changes } });

export const inQueue =
  (changes: Partial<Queue>): Change =>
  ({ work }) =>
    work?.queue
      ? { work: { ...work, queue: { ...fullQueue(work.queue.leader), ...changes } } }
      : {};

export const inPaths =
  (changes: Partial<Paths>): Change =>
  ({ paths }) => ({ paths: paths && { ...paths, ...changes } });

type Activity = NonNullable<Paths["activity"]>;

export const inActivity =
  (changes: Partial<Activity>): Change =>
  ({ paths }) =>
    paths?.activity ? { paths: { ...paths, activity: { ...paths.activity, ...changes } } } : {};

/** Returns the counts of a forwarder whose last requests have all got this HTTP status. */
export const failingWith = (lastStatus: number): Activity["claims"] => ({
  served: 0,
  failedInARow: 20,
  lastStatus,
  lastAgeSeconds: 5,
  servedAgeSeconds: null,
  failingSeconds: 300,
});
