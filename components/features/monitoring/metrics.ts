/** What Prometheus takes from a node. Whoever has a node's disk can make its page say anything. Pure. */

/**
 * The metrics of exporter and forwarder, with their labels. Prometheus drops all others;
 * test/components/features/monitoring/metrics.test.ts compares this list with their sources.
 */
export const NODE_METRICS: Readonly<Record<string, readonly string[]>> = {
  p2p_forwarder_ready: [],
  p2p_exporter_up: [],
  p2p_time_seconds: [],
  p2p_path_up: ["path", "peer"],
  p2p_path_active: ["path", "peer"],
  p2p_role_refusals_total: [],
  p2p_results_kept: ["state"],
  p2p_daemon_state: ["state"],
  p2p_daemon_running: [],
  p2p_daemon_answers: [],
  p2p_daemon_start_time_seconds: [],
  p2p_daemon_starts_total: [],
  p2p_daemon_peers: [],
  p2p_daemon_is_leader: [],
  p2p_daemon_knows_leader: [],
  p2p_daemon_error_info: ["error", "kind"],
  p2p_long_stall_seconds: ["program"],
  p2p_long_stall_info: ["program", "what"],
  // The rules believe only voters and the monitor itself.
  p2p_member_up: ["member"],
  p2p_member_leads: ["member"],
  p2p_member_disk_used_percent: ["member"],
  p2p_member_key_expiry_timestamp_seconds: ["member"],
  p2p_release_info: ["release"],
  p2p_service_ready: ["service"],
  p2p_failures_to_cut_off: [],
  p2p_drift: [],
  p2p_drift_info: ["what"],
  p2p_disk_free_bytes: ["path"],
  p2p_disk_size_bytes: ["path"],
  p2p_disk_problem: ["cause", "path"],
  p2p_gpu_healthy: [],
  p2p_gpus_expected: [],
  p2p_gpus_found: [],
  p2p_gpu_error_info: ["error"],
  p2p_jobs: ["kind"],
  p2p_gpu_used_percent: [],
  p2p_gpu_memory_used_percent: [],
  p2p_memory_used_percent: [],
  p2p_disk_used_percent: [],
  p2p_memory_installed_gb: [],
  p2p_work_limit: ["cause"],
  p2p_work_expected: ["kind"],
  p2p_drained: [],
  p2p_newest_file_timestamp_seconds: ["kind"],
  p2p_daemon_sees_gpu: [],
  p2p_claim_processes: [],
  p2p_team_service_state: ["service", "state"],
  p2p_team_service_exits: ["service"],
  p2p_team_service_error_info: ["error", "service"],
  p2p_copier_running: [],
  p2p_copy_behind_files: ["rule"],
  p2p_copy_behind_bytes: ["rule"],
  p2p_copy_behind_seconds: ["rule"],
  p2p_copy_deferred_files: ["rule"],
  p2p_copy_failing_sources: ["rule"],
  p2p_copy_error_info: ["error", "rule"],
  p2p_standby_copy_age_seconds: [],
  p2p_standby_copy_stale: [],
  p2p_standby_copy_error_info: ["error"],
  p2p_standby_kept_bytes: [],
  p2p_standby_unaccepted_files: [],
  p2p_standby_deletion_info: ["what"],
  p2p_standby_behind_seconds: [],
  p2p_standby_behind_info: ["error"],
  p2p_secret_expiry_timestamp_seconds: ["secret"],
};

/** Metrics that speak of other nodes, so that only the monitors may have them. */
export const MONITOR_METRICS: typeof NODE_METRICS = {
  p2p_monitor_sees: ["seen"],
  p2p_monitor_voter_answers: ["seen"],
  p2p_monitor_well: [],
  p2p_repair_age_seconds: [],
  p2p_queue_error_info: ["error"],
  p2p_queue_jobs: ["state", "type"],
  p2p_queue_worker_jobs: ["state", "type", "worker"],
  p2p_queue_own_failures: ["type", "worker"],
  p2p_queue_failures_in_a_row: [],
  p2p_queue_last_error_info: ["error", "type", "worker"],
  p2p_queue_completed_age_seconds: [],
  p2p_queue_pending_age_seconds: [],
  p2p_queue_training_queued_age_seconds: [],
  p2p_queue_evaluation_age_seconds: [],
  p2p_queue_unread_jobs: ["type"],
  p2p_queue_claim_age_seconds: ["id", "needs", "type", "worker"],
};

/** Prometheus sets these from the list of targets, whatever a page says. */
const TARGET_LABELS = ["__name__", "job", "instance", "node", "provider", "role"];

/** Matches markup, in RE2's syntax. payload/exporter/trouble.py removes the same, so this only meets a forged page. */
const MARKUP = String.raw`[^ -~\pL\pN${"…"}]|[<>@*|\x5c\x60]|\]\(|://|(?i:www\.)`;
const UNSAFE_VALUE = `.*(?:${MARKUP}).*|.{201,}`;

/**
 * Returns the limiting keys of a scrape configuration. A page over a limit counts as a failed scrape: the node is down.
 */
export function scrapeLimits(metrics: typeof NODE_METRICS, samples: number, size: string): object {
  const names = Object.keys(metrics);
  const labels = [...new Set(Object.values(metrics).flat())].sort();
  const without = (label: string) => names.filter((name) => !metrics[name]?.includes(label));
  return {
    honor_labels: false,
    honor_timestamps: false,
    // A redirect would have the monitor ask its own loopback, or another node.
    follow_redirects: false,
    body_size_limit: size,
    sample_limit: samples,
    label_limit: 12,
    label_name_length_limit: 32,
    label_value_length_limit: 300,
    metric_relabel_configs: [
      { action: "keep", source_labels: ["__name__"], regex: names.join("|") },
      { action: "labelkeep", regex: [...TARGET_LABELS, ...labels].join("|") },
      ...labels.flatMap((label) => [
        // With a label of another metric, a node would count many times in a rule about all nodes.
        replace("__name__", without(label).join("|"), label, ""),
        replace(label, UNSAFE_VALUE, label, "unreadable"),
      ]),
    ],
  };
}

function replace(source: string, regex: string, target: string, replacement: string): object {
  return { source_labels: [source], regex, target_label: target, replacement };
}

/**
 * @param watched number of nodes with `isWatched`: a node reports each path to each of them, and every relay is a path
 * @param members number of nodes with a folder: a voter has four samples for each
 */
export function sampleLimit(watched: number, members = 0): number {
  // 16 services and 40 copies take up to 250.
  return 360 + watched * (watched + 6) + 4 * members;
}
