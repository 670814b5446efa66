"""Names and help texts of the metrics, and Prometheus' text format."""
import os
from exporter.trouble import plain

# The path forwarder serves this file. It is in memory, so that metrics are written even if the disk is full.
# macOS has no /run.
FACTS = ("/private/var/run" if os.uname().sysname == "Darwin" else "/run") + "/ringrift-p2p/metrics.prom"

METRICS = {
    "p2p_daemon_state": "1 for the daemon's state in the words of `fleet status`",
    "p2p_daemon_running": "1 while the service manager says that the daemon runs",
    "p2p_daemon_answers": "1 while the daemon answers /health with its own node id",
    "p2p_daemon_start_time_seconds": "Start of the daemon's process, in seconds since 1970",
    "p2p_daemon_starts_total": "Starts of the daemon since the exporter's start",
    "p2p_daemon_peers": "Peers that the daemon believes alive",
    "p2p_daemon_is_leader": "1 on the node that leads",
    "p2p_daemon_knows_leader": "1 while the daemon knows who leads",
    "p2p_daemon_error_info": "Why the daemon does not answer; only present while it does not",
    "p2p_long_stall_seconds": "Length of the latest stall of a minute or more in the daemon or the training loop; absent 15 minutes after it",
    "p2p_long_stall_info": "The place of that stall",
    "p2p_member_up": "On voters and monitors: 1 while this node hears from the self-managed node `member`",
    "p2p_member_leads": "1 while it also follows that node",
    "p2p_member_disk_used_percent": "How full that node says that the disk of its checkout is",
    "p2p_member_key_expiry_timestamp_seconds": "When that node's key for the tailnet expires",
    "p2p_repair_age_seconds": "Time since the last pass of `fleet repair`; absent on hosts that it leaves no note on",
    "p2p_release_info": "Digest of the release that the next start uses",
    "p2p_service_ready": "1 while a support service, such as cloudflared, is ready",
    "p2p_failures_to_cut_off": "Failures until the node reaches too few voters: 0 it is cut off, 1 one more is enough, 2 it has a spare path",
    "p2p_drift": "Number of files, services, programs and firewall rules of ours on the host with manual changes",
    "p2p_drift_info": "What was changed; only present while there is something",
    "p2p_disk_free_bytes": "Free space",
    "p2p_disk_problem": "1 for each mount that takes no files, with the cause",
    "p2p_disk_size_bytes": "Size of the file system",
    "p2p_gpu_healthy": "1 while nvidia-smi works and finds the GPUs that the inventory lists",
    "p2p_gpus_expected": "NVIDIA GPUs that the inventory lists",
    "p2p_gpus_found": "GPUs that nvidia-smi finds; absent while it gives no list",
    "p2p_gpu_error_info": "Why the GPU check fails; only present while it does",
    "p2p_jobs": "Running jobs: those found on the host, or the daemon's count if that is higher",
    "p2p_gpu_used_percent": "Utilization of the busiest GPU; absent without one",
    "p2p_gpu_memory_used_percent": "GPU memory in use; absent without a GPU",
    "p2p_memory_used_percent": "Memory in use, as the daemon sees it",
    "p2p_disk_used_percent": "Space in use on the daemon's disk",
    "p2p_memory_installed_gb": "Installed memory in whole GiB, as the daemon sees it",
    "p2p_work_limit": "This daemon's limits for new jobs: percent of disk and memory in use, and GiB installed",
    "p2p_work_expected": "1 while the node is meant to run jobs of this kind, unless it is drained and has no job",
    "p2p_drained": "1 while an operator keeps work away from the node",
    "p2p_newest_file_timestamp_seconds": "Last change of the newest game, model, training file, candidate or promoted model, in seconds since 1970; absent without one",
    "p2p_daemon_sees_gpu": "1 if the daemon has found the host's GPU at its start; absent without one",
    "p2p_claim_processes": "Processes of the daemon that train, or transfer files for a job",
    "p2p_team_service_state": "1 for the state of a service of the team, in the words of `fleet status`",
    "p2p_team_service_exits": "Its exits in the last ten minutes",
    "p2p_team_service_error_info": "Why it does not run; only present while it should and does not",
    "p2p_copier_running": "1 while the program that pulls this host's copies works; absent on a host that receives none",
    "p2p_copy_behind_files": "Files of a rule that its sources have and this host lacks",
    "p2p_copy_behind_bytes": "Their size",
    "p2p_copy_behind_seconds": "Time since the oldest of them became due",
    "p2p_copy_deferred_files": "Games that are left to the daemon's own sync for now, and are not behind",
    "p2p_copy_failing_sources": "Nodes from which the copy keeps failing",
    "p2p_standby_copy_age_seconds": "On the standby: time since its last complete copy of the leader's data began; absent without one",
    "p2p_standby_kept_bytes": "Size of the files that the standby keeps and the leader no longer has",
    "p2p_standby_unaccepted_files": "Files of large deletions that nobody has accepted",
    "p2p_standby_deletion_info": "The latest of those files",
    "p2p_standby_behind_seconds": "Time since the standby's oldest overdue file fell behind",
    "p2p_standby_behind_info": "That file, and why it is behind",
    "p2p_standby_copy_stale": "1 while the standby has no complete copy that is younger than p2p:standby.maxAge",
    "p2p_standby_copy_error_info": "Why the standby's latest pass was not complete; only present while there is a reason",
    "p2p_copy_error_info": "The oldest error of a rule; only present while there is one",
    "p2p_queue_error_info": "On a monitor: why the leader's queue cannot be read; only present while it cannot",
    "p2p_queue_jobs": "On a monitor: jobs that are pending or running, or have recently completed or failed",
    "p2p_queue_worker_jobs": "On a monitor: the same for the node `worker`; absent for none",
    "p2p_queue_own_failures": "On a monitor: jobs that failed in a row on `worker` while another node completes that type",
    "p2p_queue_failures_in_a_row": "On a monitor: jobs that have recently failed since the last one was completed",
    "p2p_queue_last_error_info": "On a monitor: the last error of a type of job, on `worker` or on any node",
    "p2p_queue_completed_age_seconds": "On a monitor: time since the last job was completed; absent if none is known",
    "p2p_queue_pending_age_seconds": "On a monitor: how long the oldest pending job has waited; absent without one",
    "p2p_queue_training_queued_age_seconds": "On a monitor: time since the daemon last got a training job; absent if none is known",
    "p2p_queue_evaluation_age_seconds": "On a monitor: time since an evaluation was last completed; absent if none is known",
    "p2p_queue_unread_jobs": "On a monitor: pending jobs in the queue's file that the running daemon does not hand out; absent for none",
    "p2p_queue_claim_age_seconds": "On a monitor: time since `worker` claimed the job `id`, from one minute on",
    "p2p_secret_expiry_timestamp_seconds": "When a credential expires, in seconds since 1970",
    "p2p_monitor_sees": "On a monitor: 1 where its Prometheus reaches the node `seen`",
    "p2p_monitor_voter_answers": "On a monitor: 1 where the daemon of the voter `seen` answers",
    "p2p_monitor_well": "On a monitor: 1 while it sees the fleet and its messages are delivered",
}


def quoted(value):
    return plain(str(value))[:200].replace('"', '\\"')


def number(value):
    return repr(round(value, 3)) if isinstance(value, float) else str(int(value))


def render(samples):
    """`samples`: (name, labels, value). Samples whose value is None are left out."""
    text = []
    for name, told in METRICS.items():
        mine = [(labels, value) for other, labels, value in samples if other == name and value is not None]
        if not mine:
            continue
        text.append("# HELP %s %s\n# TYPE %s %s\n" % (name, told, name, "counter" if name.endswith("_total") else "gauge"))
        for labels, value in mine:
            inner = ",".join('%s="%s"' % (key, quoted(labels[key])) for key in sorted(labels))
            text.append("%s%s %s\n" % (name, "{%s}" % inner if inner else "", number(value)))
    return "".join(text)


def publish(text, path=FACTS):
    """Replaces the file in one step, so that nobody reads half of it."""
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path + ".new", "w", encoding="utf-8") as stream:
        stream.write(text)
    os.replace(path + ".new", path)
