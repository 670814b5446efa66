/**
 * Describes what payload/agent/facts/workload.py reports. It is absent if the probe did not ask, or no daemon answers.
 */

import * as z from "zod";
import { count } from "../../shared/untrusted";
import { queueFact } from "./queue";

const percent = z.number().min(0).max(100).nullable();

export const workFact = z
  .object({
    selfplayJobs: count.nullable(),
    trainingJobs: count.nullable(),
    evaluationJobs: count.optional(),
    otherJobs: count.optional(),
    gpuPercent: percent,
    gpuMemoryPercent: percent,
    cpuPercent: percent,
    memoryPercent: percent,
    diskPercent: percent,
    memoryGb: count.nullable(),
    gameAgeSeconds: count.nullable(),
    modelAgeSeconds: count.nullable(),
    agesEstimated: z.boolean(),
    trainingFileAgeSeconds: count.nullable().optional(),
    promotedModelAgeSeconds: count.nullable().optional(),
    candidateAgeSeconds: count.nullable().optional(),
    copiedCandidateAgeSeconds: count.nullable().optional(),
    seesGpu: z.boolean().nullable().optional(),
    claimProcesses: count.optional(),
    /** The leader reports its queue. So do the hosts that were asked to read a self-managed leader's. */
    queue: queueFact.optional(),
    /** The limits that this daemon itself is configured with. */
    limits: z.object({ diskPercent: count, memoryPercent: count, minMemoryGb: count }),
    /** The kinds of jobs that it is meant to run. */
    expected: z.object({ selfplay: z.boolean(), training: z.boolean() }),
    isCoordinator: z.boolean(),
  })
  .optional();

export type WorkFact = NonNullable<z.infer<typeof workFact>>;
