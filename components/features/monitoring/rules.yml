# Recording and alerting rules of a monitor. components/features/monitoring/rules.ts replaces the names between @, leaves out groups that the
# fleet does not need, and adds to every alert a link to its section in docs/runbook.md.
groups:
  - name: counts
    rules:
      # 1 if this monitor itself has no connection, so that hosts which do not answer may be up.
      - record: p2p:blind
        expr: >-
          @READY@ * (count(up{job="node"} == 1) or vector(0)) < bool 2
      # The host's clock minus that of this monitor. ClockOff compares with the median, so that it also finds a wrong clock here.
      - record: p2p:clock_offset_seconds
        # The comparison leaves out NaN, which would spoil the median.
        expr: p2p_time_seconds - timestamp(p2p_time_seconds) > -Inf < Inf
      # The exporter on this host exports the next three for the other monitor.
      - record: p2p:tell_sees
        expr: max by (node) (up{job="node"})
      - record: p2p:tell_voter_answers
        expr: max by (node) (p2p_daemon_answers{role="voter"})
      # 1 if this monitor sees the fleet and delivers at least some messages. Requests to the watchdog are not counted:
      # because of a wrong URL there, the other monitor need not take over.
      - record: p2p:tell_well
        expr: >-
          (sum(up{job="alertmanager"}) or vector(0)) * (1 - p2p:blind) * (1 -
          ((sum(increase(alertmanager_notifications_failed_total{integration!="webhook"}[5m])) or vector(0)) > bool 2.5) *
          ((sum(increase(alertmanager_notifications_total{integration!="webhook"}[5m]))
          - sum(increase(alertmanager_notifications_failed_total{integration!="webhook"}[5m])) or vector(0)) < bool 0.5))

  - name: hosts
    rules:
      - alert: ProviderDown
        expr: (count by (provider) (up{job="node"} == 0) == count by (provider) (up{job="node"}) > 2) unless on () p2p:blind == 1
        for: 15s
        # Longer than for NodeDown, which this alert inhibits.
        keep_firing_for: 2m
        labels: { severity: critical }
        annotations:
          summary: >-
            none of its {{ $value }} hosts answers{{ if query (printf "up{job='node',node='@LEADER@',provider=%q}" $labels.provider)
            }}, and one of them is the leader @LEADER@{{ end }}
      - alert: NodeDown
        # Monitors learn of a new host while it is still being installed, so it has 40 scrapes, or ten minutes, for its first answer.
        expr: >-
          up{job="node"} == 0
          and on (node) (max_over_time(up{job="node"}[1h]) == 1 or count_over_time(up{job="node"}[1h]) >= 40)
          unless on (node) label_replace(p2p_monitor_sees{node="@OTHER@"} == 1, "node", "$1", "seen", "(.+)")
          unless on (node) p2p:member_up
          unless on () p2p:blind == 1
        for: 15s
        keep_firing_for: 1m
        labels: { severity: warning, scope: node }
        annotations:
          summary: 'no monitor reaches the host{{ if eq $labels.node "@LEADER@" }}, which is the leader{{ end }}'
      - alert: ExporterDown
        # A Mac is up while its peers hear from it, also if its exporter is not installed yet.
        expr: p2p_exporter_up == 0 or (up{job="node"} == 0 and on (node) p2p:member_up == 1)
        for: 5m
        labels: { severity: warning, scope: node }
        annotations:
          summary: the exporter has written nothing for 3 minutes, so the state of the daemon is unknown
      - alert: DiskNearlyFull
        expr: p2p_disk_free_bytes / p2p_disk_size_bytes < @DISK_FREE_SHARE@
        for: 5m
        labels: { severity: warning, scope: node }
        annotations:
          summary: "{{ $labels.path }} has {{ $value | humanizePercentage }} left"
          description: "@CLEAN_UP_DELETES@"
      - alert: StorageFails
        expr: p2p_disk_problem == 1
        for: 5m
        labels: { severity: warning, scope: node }
        annotations:
          summary: "the disk at {{ $labels.path }} @STORAGE_CAUSE@"
      - alert: GpuUnavailable
        expr: p2p_gpu_healthy == 0
        for: 3m
        labels: { severity: warning, scope: node }
        annotations:
          summary: a GPU is missing or does not work
          description: "@GPU@"
      - alert: ClockOff
        expr: abs(p2p:clock_offset_seconds - on () group_left () quantile(0.5, p2p:clock_offset_seconds)) > 1
        for: 2m
        labels: { severity: warning, scope: node }
        annotations:
          summary: "the clock is off by {{ $value | humanizeDuration }}"
      - alert: ServiceNotReady
        expr: p2p_service_ready == 0
        for: 3m
        labels: { severity: warning, scope: node }
        annotations:
          summary: "{{ $labels.service }} is not ready"
      - alert: PathLost
        expr: avg by (node, provider, path) (avg_over_time(p2p_path_up[10m])) < 0.5
        for: 5m
        labels: { severity: info, scope: node }
        annotations:
          summary: "{{ $labels.path }} reaches fewer than half of its peers"
      - alert: OneFailureFromCutOff
        # With only one kind of path, or with one or two voters, the alert would never end.
        expr: >-
          p2p_failures_to_cut_off == 1 and on (node) count by (node) (count by (node, path) (p2p_path_up)) > 1
          unless on () vector(@VOTERS@) == @QUORUM@
        for: 5m
        labels: { severity: warning, scope: node }
        annotations:
          summary: one more failure and it reaches too few voters
      - alert: CutOff
        expr: p2p_failures_to_cut_off == 0
        for: 1m
        labels: { severity: warning, scope: node }
        annotations:
          summary: it reaches too few voters
      - alert: Drift
        expr: p2p_drift > 0
        for: 15m
        labels: { severity: info, scope: node }
        annotations:
          summary: changed by hand
          description: "@CHANGES@"
      - alert: SecretExpires
        expr: min by (secret, node, provider) (p2p_secret_expiry_timestamp_seconds) - time() < 7 * 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.secret }} expires in {{ $value | humanizeDuration }}"

  - name: daemons
    rules:
      - alert: DaemonCrashLoop
        expr: increase(p2p_daemon_starts_total[5m]) > 2.5
        keep_firing_for: 2m
        labels: { severity: warning, scope: node }
        annotations:
          summary: daemon started {{ $value | printf "%.0f" }} times in 5 min
          description: "@ERROR@"
      - alert: DaemonMissingModule
        # Without the text as a label: each new text would be another alert.
        expr: sum without (kind, error) (p2p_daemon_error_info{kind="missing-module"})
        for: 30s
        labels: { severity: warning, scope: node }
        annotations:
          summary: a Python package is missing
          description: "@ERROR@"
      - alert: DaemonHung
        expr: p2p_daemon_answers == 0 and on (node) p2p_daemon_running == 1 and on (node) time() - p2p_daemon_start_time_seconds > 120
        for: 1m
        labels: { severity: warning, scope: node }
        annotations:
          summary: the daemon runs but does not answer
          description: "@ERROR@"
      - alert: LongStall
        expr: last_over_time(p2p_long_stall_seconds[2m])
        labels: { severity: warning, scope: node }
        annotations:
          summary: 'the {{ if eq $labels.program "loop" }}training loop{{ else }}daemon{{ end }} has stalled for {{ $value | humanizeDuration }}'
          description: "@STALL@"
      - alert: DaemonNotRunning
        expr: p2p_daemon_running == 0 unless on (node) increase(p2p_daemon_starts_total[5m]) > 2.5
        for: 2m
        labels: { severity: warning, scope: node }
        annotations:
          summary: the daemon does not run
          description: "@ERROR@"
      - alert: DaemonIsolated
        expr: >-
          p2p_daemon_peers == 0 and on (node) time() - p2p_daemon_start_time_seconds > 120
          and on () count(p2p_daemon_answers == 1) > 1
        for: 1m
        labels: { severity: warning, scope: node }
        annotations:
          summary: the daemon runs but has no peers

  - name: quorum
    rules:
      # If only a voter's exporter is down, its last value counts.
      - record: p2p:voters_answering
        expr: >-
          count(max by (node) (p2p_daemon_answers{role="voter"} or p2p:member_up{role="voter"}
          or last_over_time(p2p_daemon_answers{role="voter"}[1h]) and on (node) p2p_exporter_up == 0
          or label_replace(p2p_monitor_voter_answers{node="@OTHER@"}, "node", "$1", "seen", "(.+)")) == 1) or vector(0)
      - record: p2p:quorum_margin
        expr: p2p:voters_answering - @QUORUM@ unless on () p2p:blind == 1
      - alert: QuorumLost
        # It outlasts blindness, which the last worker that answers could cause.
        expr: p2p:quorum_margin < 0 or (-max(ALERTS{alertname="QuorumLost", alertstate="firing"}) and on () p2p:blind == 1)
        for: 30s
        # Until a leader is elected: NoLeader is inhibited by this alert.
        keep_firing_for: 90s
        labels: { severity: critical }
        annotations:
          summary: '{{ with query "p2p:voters_answering" }}{{ . | first | value }}{{ end }} of @VOTERS@ voters answer, and @QUORUM@ are needed'
      - alert: QuorumMarginZero
        # One or two voters never have a margin, so the alert would never end.
        expr: p2p:quorum_margin == 0 and on () vector(@VOTERS@) > @QUORUM@
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "@QUORUM@ of @VOTERS@ voters answer: one more failure loses the quorum"

  - name: leader
    rules:
      # Only the voters and the chosen leader are believed: any other node could end NoLeader by saying that it leads.
      - record: p2p:leads
        expr: (p2p_daemon_is_leader{@ELIGIBLE@} or p2p_daemon_is_leader{node="@LEADER@"}) == bool 1
      # The last leader, if its host is up but this monitor has no news of its daemon.
      - record: p2p:leader_unseen
        expr: >-
          (last_over_time(p2p:leads[1h]) == 1 unless on (node) p2p_daemon_answers)
          and on (node) (p2p_exporter_up == 0 or label_replace(p2p_monitor_sees{node="@OTHER@"} == 1, "node", "$1", "seen", "(.+)"))
      - alert: NoLeader
        # Followers name a dead leader for minutes, so their word counts only for a leader that is out of sight.
        expr: >-
          sum(p2p:leads or on (node) p2p:member_leads) == 0
          unless on () (p2p:leader_unseen and on () p2p_daemon_knows_leader{@ELIGIBLE@} == 1)
          unless on () p2p:blind == 1
          or (max(ALERTS{alertname="NoLeader", alertstate="firing"}) and on () p2p:blind == 1)
        # The time that daemons need after their start.
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'no daemon leads{{ with "@LEADER@" }}; the leader should be {{ . }}{{ end }}'
      - alert: SeveralLeaders
        # Not a sum, from which a node could subtract.
        expr: count((p2p_daemon_is_leader or on (node) p2p:member_leads) == 1) > 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ range query "(p2p_daemon_is_leader or p2p:member_leads) == 1" | sortByLabel "node" }}{{ .Labels.node }} {{ end }}lead at the same time'

  # Only with p2p:repair.
  - name: repair
    rules:
      - alert: RepairStopped
        expr: min(p2p_repair_age_seconds) > @REPAIR_SECONDS@
        labels: { severity: warning }
        annotations:
          summary: fleet repair last ran {{ $value | humanizeDuration }} ago
      - alert: RepairStopped
        expr: absent(p2p_repair_age_seconds)
        for: "@REPAIR_SECONDS@s"
        labels: { severity: warning }
        annotations:
          summary: p2p:repair is on, but no pass of fleet repair has reached a monitor

  # Only if there are two monitors.
  - name: pair
    rules:
      - alert: OtherMonitorDown
        expr: absent(p2p_monitor_well{node="@OTHER@"} == 1) unless on () p2p:blind == 1
        for: 1m
        labels: { severity: critical, node: "@OTHER@" }
        annotations:
          summary: the monitor on @OTHER@ is down or cannot deliver messages

  # Only on the second monitor: inhibits its messages while the first one works.
  - name: standby
    rules:
      - alert: StandBy
        expr: p2p_monitor_well{node="@OTHER@"} == 1
        keep_firing_for: 45s
        labels: { severity: none }
        annotations:
          summary: the monitor on @OTHER@ sends the messages

  - name: watchdog
    rules:
      # Always fires. A service outside of the fleet raises an alarm when it stops.
      - alert: Watchdog
        expr: vector(1)
        labels: { severity: none }
        annotations:
          summary: this monitor works
