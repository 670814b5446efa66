/** Workers near the daemon's limits. Both `fleet status` and Prometheus' rules have to find these causes. */

import { type NoWorkCause, type WorkLimits } from "../../../../components/fleet/work/types";
import { type WorkFact } from "../../../../components/host/facts/work";

export const LIMITS: WorkLimits = { diskPercent: 70, memoryPercent: 75, minMemoryGb: 64 };

export const WORKING: WorkFact = {
  selfplayJobs: 3,
  trainingJobs: 1,
  gpuPercent: 88,
  gpuMemoryPercent: 40,
  cpuPercent: 95,
  memoryPercent: 30,
  diskPercent: 41.5,
  memoryGb: 64,
  gameAgeSeconds: 200,
  modelAgeSeconds: null,
  agesEstimated: false,
  limits: LIMITS,
  expected: { selfplay: true, training: true },
  isCoordinator: false,
};

/** Name, the worker, the leader's limits (undefined: there is no leader), and the causes. */
type Case = [string, Partial<WorkFact>, WorkLimits | undefined, NoWorkCause["kind"][]];

const limits = (changes: Partial<WorkLimits>): WorkLimits => ({ ...LIMITS, ...changes });

export const LIMIT_CASES: Case[] = [
  ["just within all limits", { diskPercent: 69.99, memoryPercent: 74.9 }, LIMITS, []],
  ["at the disk's limit", { diskPercent: 70 }, LIMITS, ["disk"]],
  ["at the memory's limit", { memoryPercent: 75 }, LIMITS, ["memory"]],
  ["small and full", { diskPercent: 99, memoryGb: 63 }, LIMITS, ["disk", "memory-installed"]],
  ["with unknown memory", { memoryGb: null }, LIMITS, []],
  [
    "within limits that were raised everywhere",
    { diskPercent: 80, memoryGb: 32, limits: limits({ diskPercent: 85, minMemoryGb: 32 }) },
    limits({ diskPercent: 85, minMemoryGb: 32 }),
    [],
  ],
  [
    "within limits that were raised only for itself",
    { diskPercent: 80, memoryGb: 32, limits: limits({ diskPercent: 85, minMemoryGb: 32 }) },
    LIMITS,
    ["disk", "memory-installed"],
  ],
  ["over a lower limit of its own", { limits: limits({ memoryPercent: 20 }) }, LIMITS, ["memory"]],
  ["large enough for the leader", { memoryGb: 16 }, limits({ minMemoryGb: 8 }), []],
  ["full, without a leader", { diskPercent: 70 }, undefined, ["disk"]],
  [
    "small, and not meant to work",
    { memoryGb: 4, expected: { selfplay: false, training: false } },
    LIMITS,
    [],
  ],
];

function series(metric: string, labels: string, value: number | null): object[] {
  return value === null ? [] : [{ series: `${metric}{${labels}}`, values: `${value}x15` }];
}

function limitSeries(node: string, found: WorkLimits): object[] {
  return [
    ...series("p2p_work_limit", `${node},cause="disk"`, found.diskPercent),
    ...series("p2p_work_limit", `${node},cause="memory"`, found.memoryPercent),
    ...series("p2p_work_limit", `${node},cause="memory-installed"`, found.minMemoryGb),
  ];
}

/** The cases as a test file of promtool. */
export function limitRuleTests(): object {
  const [worker, leader] = ['node="v1",role="worker"', 'node="h1",role="voter"'];
  const tests = LIMIT_CASES.map(([name, changes, ofLeader, causes]) => {
    const work = { ...WORKING, ...changes };
    return {
      name,
      input_series: [
        ...series("p2p_disk_used_percent", worker, work.diskPercent),
        ...series("p2p_memory_used_percent", worker, work.memoryPercent),
        ...series("p2p_memory_installed_gb", worker, work.memoryGb),
        ...series("p2p_work_expected", worker, Number(work.expected.selfplay)),
        ...limitSeries(worker, work.limits),
        ...series("p2p_daemon_is_leader", leader, ofLeader ? 1 : 0),
        ...limitSeries(leader, ofLeader ?? LIMITS),
      ],
      promql_expr_test: [
        {
          expr: 'count by (cause) (ALERTS{alertname="NodeGetsNoWork",alertstate="firing"})',
          eval_time: "12m",
          exp_samples: causes.map((cause) => ({ labels: `{cause="${cause}"}`, value: 1 })),
        },
      ],
    };
  });
  return { rule_files: ["rules.yml"], tests };
}
