/** Fleets whose daemons are all healthy. Both `fleet status` and Prometheus' rules have to find these problems. */

import { execFileSync } from "node:child_process";
import { type WorkView } from "../../../../components/fleet/work/problems";
import { type Problem } from "../../../../components/fleet/work/types";
import { type Facts } from "../../../../components/host/facts";
import { queueFact, type QueueFact } from "../../../../components/host/facts/queue";
import { type WorkFact } from "../../../../components/host/facts/work";
import { WORKING } from "./cases";

const [MINUTE, HOUR, DAY] = [60, 3600, 86_400];

/** As the daemon lists it, but its times are seconds before now. */
type Job = Readonly<Record<string, string | number>>;

const ended =
  (status: string) =>
  (node: string, type: string, ...ages: number[]): Job[] =>
    ages.map((age) => ({ status, claimed_by: node, work_type: type, completed_at: age }));
const [completed, failed, timedOut] = [ended("completed"), ended("failed"), ended("timeout")];
const claimed = (node: string, type: string, age: number): Job[] => [
  { status: "claimed", claimed_by: node, work_type: type, claimed_at: age, work_id: `j${age}` },
];
const pending = (age: number): Job[] => [
  { status: "pending", work_type: "selfplay", created_at: age },
];
/** The training loop has written it into the queue's file. */
const unread = (type: string, age: number): Job[] => [
  { status: "pending", work_type: type, created_at: age, is_unread: 1 },
];

type Host = Partial<WorkFact> & {
  readonly uptime?: number;
  readonly isDrained?: true;
  readonly isGpuBroken?: true;
};

interface Case {
  /** null: the queue cannot be read. */
  readonly jobs?: readonly Job[][] | null;
  /** The leader; null: it is self-managed. */
  readonly h1?: Host | null;
  readonly v1?: Host;
  readonly v2?: Host;
  readonly problems: readonly (readonly [Problem["kind"], string?])[];
}

const OFF = { expected: { selfplay: false, training: false } };
const NO_TRAINING = { expected: { selfplay: true, training: false } };
const V1_FAILS = [failed("v1", "training", 90, 60, 30), completed("v2", "training", 10)];
const STALE = { trainingFileAgeSeconds: DAY + 60, promotedModelAgeSeconds: 3 * DAY + 60 };
const BOTH_STALE = [["training-files-stale"], ["promoted-models-stale"]] as const;
const ABANDONED = [["job-abandoned", "v1"]] as const;
const NOTHING = [["nothing-completes"]] as const;

export const PROBLEM_CASES: Readonly<Record<string, Case>> = {
  "a fleet that never had a job, a training file or a model": { problems: [] },
  "a queue that cannot be read": { jobs: null, problems: [["queue-unreadable"]] },

  "a node that fails where another completes": { jobs: V1_FAILS, problems: [["jobs-fail", "v1"]] },
  "that node, drained": { jobs: V1_FAILS, v1: { isDrained: true }, problems: [] },
  "that node, after it has completed one": {
    jobs: [...V1_FAILS, completed("v1", "training", 5)],
    problems: [],
  },
  "a node outside the inventory whose jobs time out": {
    jobs: [timedOut("guest", "training", 90, 60, 30), completed("v2", "training", 600)],
    problems: [["jobs-fail", "guest"]],
  },
  "two failures": {
    jobs: [failed("v1", "training", 60, 30), completed("v2", "training", 10)],
    problems: [],
  },
  "failures from before the window": {
    jobs: [failed("v1", "training", 3 * HOUR, 4 * HOUR, 30), completed("v2", "training", 10)],
    problems: [],
  },
  "tournaments that fail everywhere, beside selfplay": {
    jobs: [failed("v1", "tournament", 90, 60, 30), completed("v2", "selfplay", 100)],
    problems: [],
  },
  "tournaments that failed everywhere until there was a model": {
    jobs: [
      failed("v1", "tournament", 90, 80, 70),
      failed("v2", "tournament", 60),
      completed("v2", "tournament", 10),
    ],
    problems: [],
  },
  "a type that has begun to fail everywhere": {
    jobs: [
      completed("v2", "training", 900),
      failed("v1", "training", 90, 80, 70),
      failed("v2", "training", 60),
    ],
    problems: [],
  },

  "a fleet whose jobs all fail": {
    jobs: [failed("v1", "tournament", 90, 60), failed("v2", "tournament", 30), pending(10)],
    problems: NOTHING,
  },
  "a fleet that completed its last job over an hour ago": {
    jobs: [completed("v1", "selfplay", HOUR + 60), failed("v1", "tournament", 90, 60, 30)],
    problems: NOTHING,
  },
  "jobs that nobody takes": { jobs: [pending(HOUR + 60)], problems: NOTHING },
  "old jobs that only the queue's file has": {
    jobs: [unread("gauntlet", 2 * HOUR), pending(60)],
    problems: [],
  },
  "jobs that have just arrived": { jobs: [pending(HOUR - 60)], problems: [] },
  "jobs that wait behind a long training": {
    jobs: [pending(HOUR + 60), claimed("v1", "training", 3 * HOUR)],
    v1: { claimProcesses: 1 },
    problems: [],
  },
  "jobs that wait while no node is meant to work": {
    jobs: [pending(HOUR + 60)],
    v1: OFF,
    v2: { isDrained: true },
    problems: [],
  },

  "a claim without a process": {
    jobs: [claimed("v1", "training", 11 * MINUTE)],
    problems: ABANDONED,
  },
  "a claim that may still be fetching its data": {
    jobs: [claimed("v1", "training", 9 * MINUTE)],
    problems: [],
  },
  "claims that wait behind the training of their batch": {
    jobs: [claimed("v1", "training", HOUR), claimed("v1", "selfplay", HOUR - 1)],
    v1: { claimProcesses: 1 },
    problems: [],
  },
  "a lost claim beside a later training": {
    jobs: [claimed("v1", "training", HOUR), claimed("v1", "training", 20 * MINUTE)],
    v1: { claimProcesses: 1 },
    problems: ABANDONED,
  },
  "a gauntlet, which runs in the daemon": { jobs: [claimed("v1", "gauntlet", HOUR)], problems: [] },
  "a gauntlet from before the daemon's restart": {
    jobs: [claimed("v1", "gauntlet", HOUR)],
    v1: { uptime: 30 * MINUTE },
    problems: ABANDONED,
  },
  "a claim of a node whose processes are unknown": {
    jobs: [claimed("guest", "training", HOUR)],
    problems: [],
  },

  "a daemon that sees no GPU": {
    v1: { seesGpu: false },
    v2: { seesGpu: true },
    problems: [["gpu-unseen", "v1"]],
  },
  "a GPU that is broken, or not meant to work": {
    v1: { seesGpu: false, isGpuBroken: true },
    v2: { seesGpu: false, ...OFF },
    problems: [],
  },

  "old files of the loop beside new candidates": {
    h1: { ...STALE, modelAgeSeconds: 60 },
    problems: BOTH_STALE,
  },
  "files of the loop just within their limits": {
    h1: { trainingFileAgeSeconds: DAY - 60, promotedModelAgeSeconds: 3 * DAY - 60 },
    v1: STALE,
    problems: [],
  },
  "candidates, of which none was ever promoted": {
    h1: { modelAgeSeconds: 60 },
    problems: [["promoted-models-stale"]],
  },
  "the first candidates": { h1: { modelAgeSeconds: 60, uptime: DAY }, problems: [] },
  "old files where nobody trains": { h1: STALE, v1: NO_TRAINING, v2: NO_TRAINING, problems: [] },
  "old files on a drained leader": { h1: { ...STALE, isDrained: true }, problems: [] },
  "old copies of a self-managed leader's files": { h1: null, v1: STALE, problems: BOTH_STALE },
  "new copies of them on one host": {
    h1: null,
    v1: STALE,
    v2: { trainingFileAgeSeconds: 60, promotedModelAgeSeconds: 60 },
    problems: [],
  },
};

/** The probe's summary and the exporter's page for each list of jobs, from the code that runs on hosts. */
const SUMMARIZE = `
import json, sys, time
sys.path.insert(0, "payload")
from agent.facts import job_queue
from exporter import exposition, queue_watch
def read(jobs):
    def ask(address, port, path):
        if jobs is None:
            raise job_queue.QueueError("/work/status: timed out")
        items = [{k: time.time() - v if k.endswith("_at") else v for k, v in job.items()} for job in jobs]
        having = lambda status: [item for item in items if item["status"] == status and "is_unread" not in item]
        return {"pending": having("pending"), "running": having("claimed"), "history": items}
    job_queue.ask = ask
    queue = job_queue.read("h1", "", 0)
    return {"queue": queue, "page": exposition.render(queue_watch.samples_of(queue))}
print(json.dumps({name: read(jobs) for name, jobs in json.load(sys.stdin).items()}))
`;

let summaries: Record<string, { queue: unknown; page: string }> | undefined;

function summaryOf(name: string): { queue: QueueFact; page: string } {
  const lists = Object.entries(PROBLEM_CASES).map(([key, { jobs = [] }]) => [
    key,
    jobs?.flat() ?? null,
  ]);
  const input = JSON.stringify(Object.fromEntries(lists));
  summaries ??= JSON.parse(
    execFileSync("python3", ["-Bc", SUMMARIZE], { input, encoding: "utf8" }),
  ) as typeof summaries;
  const { queue, page = "" } = summaries?.[name] ?? {};
  return { queue: queueFact.parse(queue), page };
}

function hostsOf({ h1 = {}, v1 = {}, v2 = {} }: Case) {
  const hosts: Record<string, Host> = { ...(h1 && { h1: { ...OFF, ...h1 } }), v1, v2 };
  return Object.entries(hosts).map(
    ([name, { uptime = 9 * DAY, isDrained, isGpuBroken, ...work }]) => ({
      name,
      uptime,
      isDrained,
      isGpuBroken,
      work: { ...WORKING, claimProcesses: 0, ...work },
    }),
  );
}

export function viewOf(name: string): WorkView {
  const found = PROBLEM_CASES[name] as Case;
  const facts = hostsOf(found).map((host): [string, Facts] => [
    host.name,
    {
      work: host.work,
      health: { uptimeSeconds: host.uptime },
      drain: host.isDrained && {},
      gpu: { expected: 1, found: host.isGpuBroken ? 0 : 1, error: null },
    } as Facts,
  ]);
  const leader = { name: "h1", selfManaged: found.h1 === null };
  return { facts: new Map(facts), queue: summaryOf(name).queue, leader };
}

/** Long enough for every alert. Ages stay the same all the time. */
const MINUTES = 17;

function hostSeries({
  name,
  uptime,
  isDrained,
  isGpuBroken,
  work,
}: ReturnType<typeof hostsOf>[number]): object[] {
  const node = `job="node",node="${name}",provider="p",role="${name === "h1" ? "voter" : "worker"}"`;
  const level = (metric: string, value: number | boolean | null | undefined, labels = "") =>
    value === null || value === undefined
      ? []
      : [{ series: `${metric}{${node}${labels}}`, values: `${Number(value)}x${MINUTES}` }];
  const time = (metric: string, age: number | null | undefined, labels = "") =>
    level(metric, age, labels).map(({ series }) => ({ series, values: `-${age}+60x${MINUTES}` }));
  const file = (kind: string, age: number | null | undefined) =>
    time("p2p_newest_file_timestamp_seconds", age, `,kind="${kind}"`);
  return [
    ...level("up", 1),
    ...level("p2p_daemon_is_leader", name === "h1"),
    ...level("p2p_drained", isDrained ?? false),
    ...level("p2p_gpu_healthy", !isGpuBroken),
    ...level("p2p_daemon_sees_gpu", work.seesGpu),
    ...level("p2p_claim_processes", work.claimProcesses),
    ...Object.entries(work.expected).flatMap(([kind, is]) =>
      level("p2p_work_expected", is && !isDrained, `,kind="${kind}"`),
    ),
    ...time("p2p_daemon_start_time_seconds", uptime),
    ...file("model", work.modelAgeSeconds),
    ...file("training-file", work.trainingFileAgeSeconds),
    ...file("promoted-model", work.promotedModelAgeSeconds),
  ];
}

/** Both monitors report the same queue. */
function queueSeries(page: string): object[] {
  const samples = [...page.matchAll(/^(p2p_\w+)(?:\{(.*)\})? (\S+)$/gm)];
  return ["h2", "h3"].flatMap((monitor) =>
    samples.map(([, metric, labels = "", value]) => ({
      series: `${metric}{node="${monitor}",${labels}}`,
      values: `${value}x${MINUTES}`,
    })),
  );
}

const ALERTS: Readonly<Partial<Record<Problem["kind"], string>>> = {
  "queue-unreadable": 'alertname="QueueUnreadable"',
  "nothing-completes": 'alertname="NothingCompletes"',
  "jobs-fail": 'alertname="JobsFailOnNode"',
  "job-abandoned": 'alertname="JobAbandoned"',
  "gpu-unseen": 'alertname="DaemonSeesNoGpu"',
  "training-files-stale": 'alertname="NoNewResults",kind="training-file"',
  "promoted-models-stale": 'alertname="NoNewResults",kind="promoted-model"',
};

/** The cases as a test file of promtool. */
export function problemRuleTests(): object {
  const member = { series: 'p2p:member_leads{node="h1",provider="local"}', values: `1x${MINUTES}` };
  const tests = Object.entries(PROBLEM_CASES).map(([name, found]) => ({
    name,
    input_series: [
      ...hostsOf(found).flatMap(hostSeries),
      ...queueSeries(summaryOf(name).page),
      ...(found.h1 === null ? [member] : []),
    ],
    promql_expr_test: Object.entries(ALERTS).map(([kind, selector]) => {
      const hosts = found.problems.filter(([other]) => other === kind).map(([, host]) => host);
      const isOfHost = hosts.some((host) => host !== undefined);
      return {
        expr: `count by (${isOfHost ? "node" : ""}) (ALERTS{${selector},alertstate="firing"})`,
        eval_time: `${MINUTES}m`,
        exp_samples: hosts.map((host) => ({ labels: host ? `{node="${host}"}` : "{}", value: 1 })),
      };
    }),
  }));
  return { rule_files: ["rules.yml"], tests };
}
