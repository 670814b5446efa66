/**
 * Judges whether a node works, and why it gets no work. Pure. The group `work` of components/features/monitoring/workRules.yml
 * decides the same from the metrics; test/components/fleet/work/cases.ts is run against both.
 */

import { type Facts } from "../../host/facts";
import { type RunningJob } from "../../host/facts/jobs";
import { type WorkFact } from "../../host/facts/work";
import { type NoWorkCause, type WorkLimits, type WorkStatus } from "./types";

/** A GPU below this is idle. */
export const GPU_IDLE_PERCENT = 10;
/** Jobs on a GPU below this are stalled. */
export const GPU_STALLED_PERCENT = 5;

type WorkFacts = Pick<Facts, "work" | "drain" | "health" | "runningJobs">;

/** Returns the limits of the daemon that leads, the lowest if there are several, or undefined if none was reached. */
export function leaderLimits(all: Iterable<WorkFacts | undefined>): WorkLimits | undefined {
  const found = [...all].flatMap((facts) =>
    facts?.work && facts.health?.role === "leader" ? [facts.work.limits] : [],
  );
  if (found.length === 0) return undefined;
  const lowest = (key: keyof WorkLimits) => Math.min(...found.map((limits) => limits[key]));
  return {
    diskPercent: lowest("diskPercent"),
    memoryPercent: lowest("memoryPercent"),
    minMemoryGb: lowest("minMemoryGb"),
  };
}

/** Returns a node's work, or undefined unless its daemon has answered. */
export function judgeWork(
  facts: WorkFacts | null | undefined,
  ofLeader: WorkLimits | undefined,
): WorkStatus | undefined {
  if (!facts?.work) return undefined;
  const { expected, isCoordinator, limits: own, ...figures } = facts.work;
  // It belongs to the fleet, not to the host that has read it.
  delete figures.queue;
  const limits = effectiveLimits(own, ofLeader ?? own);
  const isExpected = expected.selfplay || expected.training;
  const switchedOff = isCoordinator ? "coordinator" : "disabled";
  // A machine that is not meant to work may be small.
  const causes = causesOf(facts.work, limits).filter(
    ({ kind }) => isExpected || kind !== "memory-installed",
  );
  const hasJob = Boolean(jobCount(figures) || facts.runningJobs?.length);
  return {
    ...figures,
    limits,
    causes,
    idle: !hasJob && jobCount(figures) !== null && (figures.gpuPercent ?? 0) < GPU_IDLE_PERCENT,
    // A drain excuses only a host without a job, because the job that it waits for may hang.
    excused: facts.drain && !hasJob ? "drained" : isExpected ? null : switchedOff,
  };
}

/** Returns the number of a node's jobs, or null if none is seen and the daemon reports no counts. */
export function jobCount(work: Pick<WorkStatus, `${RunningJob["kind"]}Jobs`>): number | null {
  const { selfplayJobs, trainingJobs, evaluationJobs = 0, otherJobs = 0 } = work;
  const total = (selfplayJobs ?? 0) + (trainingJobs ?? 0) + evaluationJobs + otherJobs;
  return total === 0 && selfplayJobs === null && trainingJobs === null ? null : total;
}

/** The leader hands out jobs by its own settings. Over a lower limit of its own, a node reports itself as unhealthy. */
function effectiveLimits(own: WorkLimits, leader: WorkLimits): WorkLimits {
  return {
    diskPercent: Math.min(own.diskPercent, leader.diskPercent),
    memoryPercent: Math.min(own.memoryPercent, leader.memoryPercent),
    minMemoryGb: leader.minMemoryGb,
  };
}

function causesOf(work: WorkFact, limits: WorkLimits): NoWorkCause[] {
  const { diskPercent: disk, memoryPercent: memory, memoryGb } = work;
  const whose = (key: keyof WorkLimits) =>
    `${limits[key] === work.limits[key] ? "" : "the leader's "}limit ${limits[key]}`;
  const causes: NoWorkCause[] = [];
  if (disk !== null && disk >= limits.diskPercent) {
    const text = `disk ${Math.floor(disk)} % full (${whose("diskPercent")} %)`;
    causes.push({ kind: "disk", text });
  }
  if (memory !== null && memory >= limits.memoryPercent) {
    const text = `memory ${Math.floor(memory)} % in use (${whose("memoryPercent")} %)`;
    causes.push({ kind: "memory", text });
  }
  if (memoryGb !== null && memoryGb < limits.minMemoryGb) {
    const text = `only ${memoryGb} GB of memory installed (${whose("minMemoryGb")} GB)`;
    causes.push({ kind: "memory-installed", text });
  }
  return causes;
}
