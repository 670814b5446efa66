/** Lists every field that p2p-fleet reads from the daemon's answers, and picks them for a comparison. */

export const [LEADER, WORKER] = ["hub-1", "lab-h100-1"];

interface Fields {
  /** Both daemons have to give the same value. */
  readonly values: readonly string[];
  /** These are measurements, times or IDs, so both have to give the same type. */
  readonly types: readonly string[];
}

const peer = (...keys: string[]) => keys.map((key) => `peers.OTHER.${key}`);
const job = (list: string, ...keys: string[]) => keys.map((key) => `${list}.JOB.${key}`);
const JOB_VALUES = ["work_type", "status", "claimed_by", "attempts"];
const JOB_TYPES = ["work_id", "error", "created_at", "claimed_at", "completed_at"];

/** In a path, OTHER stands for the other host, and JOB for the test's latest job. */
export const READ: Readonly<Record<string, Fields>> = {
  // payload/agent/daemon/health.py, facts/workload.py and canary/observer.py read these two.
  "/health": {
    values: [
      "node_id",
      "role",
      "leader_id",
      "healthy",
      "active_peers",
      "selfplay_jobs",
      "training_jobs",
    ],
    types: [
      "uptime_seconds",
      "gpu_percent",
      "gpu_memory_percent",
      "cpu_percent",
      "memory_percent",
      "disk_percent",
    ],
  },
  "/status?no_cache=true": {
    values: [
      "node_id",
      "role",
      "leader_id",
      "effective_leader_id",
      "alive_peers",
      "voter_node_ids",
      "voters_alive",
      "self.has_gpu",
      "self.gpu_name",
      ...peer("is_alive", "host", "port"),
    ],
    types: ["self.version", "self.memory_gb", ...peer("seconds_since_heartbeat", "disk_percent")],
  },
  // payload/agent/facts/job_queue.py and payload/forwarder/jobs/ read the rest. A claim's answer has the job as `running` does.
  "/work/status": {
    values: ["is_leader", ...job("running", ...JOB_VALUES, "max_attempts", "timeout_seconds")],
    types: ["running", "pending", "by_status", "by_type", ...job("running", ...JOB_TYPES)],
  },
  "/work/metrics": { values: [], types: ["by_work_type"] },
  "/work/history?limit=2000": {
    values: job("history", ...JOB_VALUES, "result.node_id"),
    types: ["history", ...job("history", ...JOB_TYPES, "result.model_path")],
  },
};

/** The leader has a pending job in every state, which no worker may claim. */
export const READ_OF_LEADER: Readonly<Record<string, readonly string[]>> = {
  "/work/status": ["by_status.pending", "by_type.data_merge", "pending.0.created_at"],
  "/work/metrics": ["by_work_type.data_merge.pending"],
};

function valueAt(body: unknown, path: string, host: string, workId: string): unknown {
  return path.split(".").reduce((value, key) => {
    if (key === "JOB")
      return (value as { work_id: string }[] | undefined)?.find((one) => one.work_id === workId);
    const name = key === "OTHER" ? (host === LEADER ? WORKER : LEADER) : key;
    return (value as Record<string, unknown> | null | undefined)?.[name];
  }, body);
}

function typeOf(value: unknown): string {
  return value === null ? "null" : Array.isArray(value) ? "list" : typeof value;
}

/** Returns the fields of one answer by their paths. */
export function pick(
  route: string,
  body: unknown,
  host: string,
  workId: string,
): Record<string, unknown> {
  const { values = [], types = [] } = READ[route] ?? {};
  const typed = [...types, ...((host === LEADER && READ_OF_LEADER[route]) || [])];
  const at = (path: string) => valueAt(body, path, host, workId);
  return {
    ...Object.fromEntries(values.map((path) => [path, at(path)])),
    ...Object.fromEntries(typed.map((path) => [path, typeOf(at(path))])),
  };
}
