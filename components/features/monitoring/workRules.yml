# Rules about jobs, the queue, services, copies and results. They are treated like those of rules.yml, and use its records.
groups:
  # components/fleet/work/judge.ts decides the same for `fleet status`. With last_over_time, a missed scrape does not restart a window.
  - name: work
    rules:
      - record: p2p:work_expected
        expr: last_over_time(p2p_work_expected[2m]) == 1
      - record: p2p:leader_limit
        expr: min by (cause) (last_over_time(p2p_work_limit[2m]) and on (node) last_over_time(p2p:leads[2m]) == 1)
      # The leader's limits, or a node's own where they are lower or no leader is seen.
      - record: p2p:work_limit
        expr: >-
          last_over_time(p2p_work_limit{cause!="memory-installed"}[2m]) < on (cause) group_left () p2p:leader_limit
          or 0 * last_over_time(p2p_work_limit[2m]) + on (cause) group_left () p2p:leader_limit
          or last_over_time(p2p_work_limit[2m])
      - alert: NodeGetsNoWork
        expr: >-
          (label_replace(floor(last_over_time(p2p_disk_used_percent[2m])), "cause", "disk", "", "") >= p2p:work_limit
          or label_replace(floor(last_over_time(p2p_memory_used_percent[2m])), "cause", "memory", "", "") >= p2p:work_limit
          or label_replace(last_over_time(p2p_memory_installed_gb[2m]), "cause", "memory-installed", "", "") < p2p:work_limit)
          and on (node) p2p:work_expected
        for: "@NO_WORK_SECONDS@s"
        keep_firing_for: 1m
        labels: { severity: warning, scope: node }
        annotations:
          summary: >-
            {{ if eq $labels.cause "disk" }}disk {{ $value }} % full{{ else if eq $labels.cause "memory" }}memory {{ $value }} % in use{{
            else }}only {{ $value }} GB of memory installed{{ end }}
          description: "limit @LIMIT@"
      - alert: GpuIdle
        expr: last_over_time(p2p_gpu_used_percent[2m]) < @IDLE_PERCENT@ and on (node) p2p:work_expected
        for: "@IDLE_SECONDS@s"
        labels: { severity: warning, scope: node }
        annotations:
          summary: "the GPU has been below @IDLE_PERCENT@ % for {{ humanizeDuration @IDLE_SECONDS@ }}"
      - alert: JobsStalled
        expr: >-
          sum without (kind) (last_over_time(p2p_jobs[2m])) > 0
          and on (node) last_over_time(p2p_gpu_used_percent[2m]) < @STALLED_PERCENT@ and on (node) p2p:work_expected
        for: "@STALLED_SECONDS@s"
        labels: { severity: warning, scope: node }
        annotations:
          summary: "{{ $value }} jobs run while the GPU is below @STALLED_PERCENT@ %"
      # A leader without any such file has waited since its daemon's start. p2p_drained shows that its exporter looks for files.
      - record: p2p:result_age_seconds
        expr: >-
          (time() - last_over_time(p2p_newest_file_timestamp_seconds[2m])
          or label_replace(time() - last_over_time(p2p_daemon_start_time_seconds[2m]), "kind", "game", "", "")
          or label_replace(time() - last_over_time(p2p_daemon_start_time_seconds[2m]), "kind", "model", "", ""))
          and on (node) last_over_time(p2p:leads[2m]) == 1 and on (node) last_over_time(p2p_drained[2m]) == 0
      # What the training loop writes. Without any such file a fleet is new, unless it has models and promotes none. The files of a
      # self-managed leader are judged by their copies on the other hosts. A copy dated over five minutes ahead is ignored, because
      # it would always be the newest.
      - record: p2p:loop_age_seconds
        expr: >-
          (time() - last_over_time(p2p_newest_file_timestamp_seconds{kind=~"training-file|promoted-model"}[2m])
          or label_replace(time() - last_over_time(p2p_daemon_start_time_seconds[2m]), "kind", "promoted-model", "", "")
          and on (node) last_over_time(p2p_newest_file_timestamp_seconds{kind="model"}[2m]))
          and on (node) last_over_time(p2p:leads[2m]) == 1 and on (node) last_over_time(p2p_drained[2m]) == 0
          or on (kind) min by (kind) (time() - last_over_time(p2p_newest_file_timestamp_seconds{kind=~"training-file|promoted-model"}[2m]) > -300)
          * on () group_left (node, provider) topk(1, last_over_time(p2p:member_leads[2m]) == 1)
      - alert: NoNewResults
        expr: >-
          p2p:result_age_seconds{kind="game"} > @GAME_SECONDS@ and on () p2p:work_expected{kind="selfplay"}
          or (p2p:result_age_seconds{kind="model"} > @MODEL_SECONDS@
          or p2p:loop_age_seconds{kind="training-file"} > @TRAINING_FILE_SECONDS@
          or p2p:loop_age_seconds{kind="promoted-model"} > @PROMOTED_MODEL_SECONDS@) and on () p2p:work_expected{kind="training"}
        labels: { severity: warning }
        annotations:
          summary: 'the leader has got no new {{ reReplaceAll "-" " " $labels.kind }} for {{ $value | humanizeDuration }}'
      - alert: DaemonSeesNoGpu
        expr: >-
          last_over_time(p2p_daemon_sees_gpu[2m]) == 0 and on (node) p2p:work_expected
          unless on (node) last_over_time(p2p_gpu_healthy[2m]) == 0
        for: 5m
        labels: { severity: warning, scope: node }
        annotations:
          summary: the daemon found no GPU at its start, so it gets no training

  # Both monitors read the leader's queue. components/fleet/work/problems.ts decides the same for `fleet status`.
  - name: queue
    rules:
      - record: p2p:queue_own_failures
        expr: >-
          max by (node, type) (label_replace(max by (worker, type) (last_over_time(p2p_queue_own_failures[2m])), "node", "$1", "worker", "(.+)"))
      - alert: JobsFailOnNode
        # A node that has joined by itself has no provider.
        expr: >-
          (p2p:queue_own_failures + on (node) group_left (provider) 0 * max by (node, provider) (up{job="node"} or p2p:member_up)
          or on (node, type) p2p:queue_own_failures) >= @FAILURES@
          unless on (node) last_over_time(p2p_drained[2m]) == 1
        for: 5m
        labels: { severity: warning, scope: node }
        annotations:
          summary: "{{ $value }} {{ $labels.type }} jobs in a row have failed, while other nodes complete them"
          description: "@JOB_ERROR@"
      - alert: NothingCompletes
        expr: >-
          (max(last_over_time(p2p_queue_failures_in_a_row[2m])) >= @FAILURES@
          or 0 * (max(last_over_time(p2p_queue_pending_age_seconds[2m])) > @COMPLETION_SECONDS@)
          and on () p2p:work_expected unless on () last_over_time(p2p_queue_jobs{state="running"}[2m]) > 0)
          unless on () last_over_time(p2p_queue_completed_age_seconds[2m]) <= @COMPLETION_SECONDS@
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ if gt $value 0.0 }}{{ $value }} jobs in a row have failed{{ else }}jobs wait, and no node takes them{{ end }}"
          description: "@ANY_JOB_ERROR@"
      # On nodes whose processes are known. A claim that has ended must not count any longer, so there is no last_over_time.
      - record: p2p:overdue_claim_seconds
        expr: >-
          max without (worker) (label_replace(max by (worker, type, id, needs) (p2p_queue_claim_age_seconds), "node", "$1", "worker", "(.+)"))
          + on (node) group_left (provider) 0 * last_over_time(p2p_claim_processes[2m]) > @CLAIM_SECONDS@
      - alert: JobAbandoned
        # The daemon has restarted since the claim, or the node has more claims than processes.
        expr: >-
          max without (needs) (topk by (node) (1,
          p2p:overdue_claim_seconds > on (node) group_left () time() - last_over_time(p2p_daemon_start_time_seconds[2m]) + @START_MARGIN@
          or p2p:overdue_claim_seconds{needs="process"}
          and on (node) count by (node) (p2p:overdue_claim_seconds{needs="process"}) > on (node) last_over_time(p2p_claim_processes[2m])))
        for: 5m
        keep_firing_for: 1m
        labels: { severity: warning, scope: node }
        annotations:
          summary: "it claimed the {{ $labels.type }} job {{ $labels.id }} {{ $value | humanizeDuration }} ago, but no process works on it"
      - alert: QueueUnreadable
        # It does not begin without a leader: the error outlasts the inhibition, because the queue is read once a minute.
        # An alert that has fired within the last hour is exempt, or one failed scrape would report a recovery.
        expr: >-
          count(p2p_queue_error_info) unless on () p2p_queue_failures_in_a_row
          unless on () (@LEADERLESS@ unless on () last_over_time(ALERTS{alertname="QueueUnreadable", alertstate="firing"}[1h]))
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: no monitor can read the leader's queue, so failing jobs go unnoticed
          description: "@QUEUE_ERROR@"

  - name: round
    rules:
      - alert: TeamServiceDown
        # Without the state as a label: a crash loop that is then stopped is the same alert.
        expr: max without (state) (p2p_team_service_state{state!~"running|standby"})
        for: 2m
        keep_firing_for: 2m
        labels: { severity: warning, scope: node }
        annotations:
          summary: "the service {{ $labels.service }} is down, or keeps crashing"
          description: "@SERVICE_ERROR@"
      - alert: CopyFails
        # The host counts a source only after three intervals, and at least ten minutes.
        # It does not begin without a leader: the failure lasts until the next try, and so outlasts the inhibition.
        # An alert that has fired lately is exempt, as with QueueUnreadable.
        # On a full disk, the copier cannot write its status and seems to have stopped. StorageFails names that cause.
        expr: >-
          (p2p_copier_running == 0 unless on (node) max_over_time(p2p_disk_problem[5m]) == 1)
          or (p2p_copy_failing_sources > 0 unless on () @LEADERLESS@)
          or (p2p_copy_failing_sources > 0 and on (node, rule) last_over_time(ALERTS{alertname="CopyFails", alertstate="firing"}[1h]))
        for: 3m
        labels: { severity: warning, scope: node }
        annotations:
          summary: "{{ with $labels.rule }}the copy {{ . }} keeps failing{{ else }}the copier is not running{{ end }}"
          description: "@COPY_ERROR@"
      - alert: StandbyCopyStale
        expr: p2p_standby_copy_stale == 1
        for: 5m
        labels: { severity: warning, scope: node }
        annotations:
          summary: "the standby has no fresh copy of the leader's data"
          description: "@STANDBY_ERROR@"
      - alert: StandbyFileBehind
        # The host reports a file only after its allowance.
        expr: p2p_standby_behind_seconds
        for: 5m
        labels: { severity: warning, scope: node }
        annotations:
          summary: "a file of the standby's copy has been behind for {{ $value | humanizeDuration }}"
          description: "@STANDBY_BEHIND@"
      - alert: LargeDeletion
        expr: p2p_standby_unaccepted_files > 0
        for: 5m
        labels: { severity: warning, scope: node }
        annotations:
          summary: "files that have vanished from the leader, and that the standby keeps: {{ $value }}"
          description: "@DELETED_FILES@"
      - alert: ResultNotDelivered
        # It does not begin without a leader: results take time to deliver, and so outlast the inhibition.
        expr: >-
          (p2p_results_kept > 0 unless on () @LEADERLESS@)
          or (p2p_results_kept > 0 and on (node, state) last_over_time(ALERTS{alertname="ResultNotDelivered", alertstate="firing"}[1h]))
        # Longer than a restart of the leader.
        for: 15m
        labels: { severity: warning, scope: node }
        annotations:
          summary: >-
            {{ if eq $labels.state "refused" }}trained models that the leader has refused{{ else }}results that wait for the leader{{ end }}: {{ $value }}
