/** An invented fleet's status, for the page's tests and its picture in the docs. */

import { adviserFor } from "../../cli/shared/advice/adviser";
import { type FleetStatus } from "../../cli/shared/health/fleetStatus";
import { type HostStatus } from "../../cli/shared/health/hostStatus";
import { renderPage } from "../../cli/status/page";
import { fleetCost, priceOf } from "../../components/features/monitoring/cost/cost";
import { type WorkStatus } from "../../components/fleet/work/types";
import { type Queue } from "../../components/host/facts/queue";
import { loadInventory } from "../../hosts/inventory";

export const EXAMPLE_TIME = new Date("2026-12-01T09:30:00Z");

export const COMMIT = "9c41d7e02ab35f0c2a9d41b7e3861a2b3c4d5e6f";

const WORKING: WorkStatus = {
  selfplayJobs: 4,
  trainingJobs: 0,
  gpuPercent: 91,
  gpuMemoryPercent: 60,
  cpuPercent: 55,
  memoryPercent: 42,
  diskPercent: 31,
  memoryGb: 64,
  gameAgeSeconds: 40,
  modelAgeSeconds: 1500,
  limits: { diskPercent: 70, memoryPercent: 75, minMemoryGb: 32 },
  causes: [],
  idle: false,
  excused: null,
};
const IDLE: WorkStatus = {
  ...WORKING,
  selfplayJobs: 0,
  gpuPercent: 0,
  memoryPercent: 9,
  idle: true,
};
const FULL = "disk 74 % full (limit 70 %)";

const ERROR = "subprocess_failed:rc=1:hex8_2p";
const NONE = { running: 0, completed: 0, failed: 0, lastError: null };
const QUEUE: Queue = {
  leader: "hetzner-1",
  error: null,
  windowSeconds: 7200,
  lastError: ERROR,
  pending: 12,
  running: 1,
  completed: 14,
  failed: 3,
  failedInARow: 0,
  completedAgeSeconds: 40,
  pendingAgeSeconds: 300,
  nodesOmitted: 0,
  claims: [],
  types: [
    { ...NONE, type: "selfplay", pending: 12, completed: 12 },
    { type: "training", pending: 0, running: 1, completed: 2, failed: 3, lastError: ERROR },
  ],
  nodes: [
    { ...NONE, node: "vast-1", type: "training", failed: 3, ownFailures: 3, lastError: ERROR },
    { ...NONE, node: "lambda-1", type: "training", running: 1, completed: 2, ownFailures: 0 },
    { ...NONE, node: "lambda-2", type: "selfplay", completed: 12, ownFailures: 0 },
  ],
};
const FAILURES = `3 training jobs in a row have failed, while other nodes complete them; last error: ${ERROR}`;
const LOOP = {
  name: "training-loop",
  state: "running",
  isFault: false,
  detail: "",
  restarts: 0,
  startedAt: 1,
  leaderOnly: true,
} as const;
const CURRENT = {
  files: 0,
  bytes: 0,
  seconds: 0,
  text: "current",
  failing: [],
  waiting: [],
  rules: [],
};
const BEHIND = {
  ...CURRENT,
  files: 1,
  bytes: 98e6,
  seconds: 70,
  text: "1 file (93 MiB) behind for 1 min",
};

export type ExampleHost = Partial<HostStatus> & { readonly host: string; readonly costs?: string };

export const EXAMPLE_HOSTS: readonly ExampleHost[] = [
  {
    host: "hetzner-1",
    costs: "0.05 EUR",
    voter: true,
    services: [LOOP],
    work: { ...IDLE, gpuPercent: null, memoryPercent: 23, excused: "coordinator" },
  },
  { host: "lambda-1", costs: "1.49", work: { ...WORKING, selfplayJobs: 0, trainingJobs: 1 } },
  {
    host: "lambda-2",
    copies: CURRENT,
    work: { ...WORKING, gpuPercent: 78, memoryPercent: 58, diskPercent: 47 },
  },
  { host: "vast-1", costs: "0.34", work: WORKING, copies: BEHIND },
  {
    host: "vast-2",
    costs: "0.41",
    detail: `gets no work: ${FULL}`,
    work: {
      ...IDLE,
      diskPercent: 74,
      gameAgeSeconds: 30_000,
      causes: [{ kind: "disk", text: FULL }],
    },
  },
  { host: "vast-3", costs: "0.37", state: "CRASHED", detail: "No module named 'psutil'" },
  { host: "vast-4", costs: "0.29", state: "UNREACHABLE", detail: "timed out" },
];

function inventoryOf(examples: readonly ExampleHost[]) {
  const entries = examples.map(
    ({ host, costs = "" }) =>
      `  ${host}: {ssh_host: ${host}.example.com, cost_per_hour: "${costs}"}\n`,
  );
  const { plan, fleet } = loadInventory(`hosts:\n${entries.join("")}`, "hosts.yaml");
  if (!plan || !fleet) throw new Error("no plan");
  return { plan, fleet };
}

/** Returns the page of the manual's picture. */
export function examplePage(): string {
  const status = exampleStatus();
  const observation = { status, probes: new Map(), facts: new Map() };
  const adviser = adviserFor(inventoryOf(EXAMPLE_HOSTS).plan.hosts, observation, () => ({}));
  return renderPage(status, EXAMPLE_TIME, undefined, adviser);
}

export function exampleStatus(examples: readonly ExampleHost[] = EXAMPLE_HOSTS): FleetStatus {
  const { plan, fleet } = inventoryOf(examples);
  const hosts = examples.map((example): HostStatus => ({
    provider: fleet.hosts.get(example.host)?.provider ?? "unknown",
    price: priceOf(fleet.hosts.get(example.host)),
    state: "HEALTHY",
    detail: "",
    since: "2026-11-30T22:05:00Z",
    voter: false,
    listens: null,
    paths: null,
    ...(example.state === "UNREACHABLE" ? {} : { commit: COMMIT }),
    ...example,
  }));
  return {
    hosts,
    voters: { declared: 1, alive: 1, quorum: 1, margin: 0 },
    leader: {
      state: "one",
      planned: "hetzner-1",
      leaders: ["hetzner-1"],
      indirect: [],
      followers: [],
      silent: [],
      warnings: [],
    },
    queue: QUEUE,
    repair: {
      lastPass: {
        at: "2026-12-01T09:26:00Z",
        ageSeconds: 240,
        hasProblems: false,
        lockedSince: null,
      },
      isOverdue: false,
      pause: null,
    },
    problems: [{ kind: "jobs-fail", host: "vast-1", text: FAILURES }],
    cost: fleetCost(hosts, plan, fleet),
    tunnels: null,
  };
}
