# promtool's own tests of every alert: fires from its fault, and only then. rules.test.ts renders rules.yml beside this file
# for the second of two monitors (h2; the first is h1), five voters and a quorum of three.
rule_files: [rules.yml]
evaluation_interval: 15s
tests:
  - name: a quiet hour fires nothing but what always does
    interval: 15s
    input_series: &well
      - { series: 'up{job="node",node="h1",provider="hetzner",role="voter"}', values: 1x240 }
      - { series: 'up{job="node",node="h2",provider="hetzner",role="voter"}', values: 1x240 }
      - { series: 'up{job="node",node="h3",provider="aws",role="voter"}', values: 1x240 }
      - { series: 'up{job="node",node="h4",provider="aws",role="voter"}', values: 1x240 }
      - { series: 'up{job="node",node="v1",provider="vast",role="worker"}', values: 1x240 }
      - { series: 'up{job="alertmanager"}', values: 1x240 }
      # Nobody is at the dead man's switch; of people, one in two can be reached.
      - { series: 'alertmanager_notifications_total{integration="webhook"}', values: 0+1x240 }
      - {
          series: 'alertmanager_notifications_failed_total{integration="webhook"}',
          values: 0+1x240,
        }
      - { series: 'alertmanager_notifications_total{integration="slack"}', values: 0+1x240 }
      - { series: 'alertmanager_notifications_failed_total{integration="slack"}', values: 0x240 }
      - { series: 'alertmanager_notifications_total{integration="discord"}', values: 0+1x240 }
      - {
          series: 'alertmanager_notifications_failed_total{integration="discord"}',
          values: 0+1x240,
        }
      - { series: 'p2p_forwarder_ready{job="node",node="h2"}', values: 1x240 }
      - { series: 'p2p_monitor_well{job="node",node="h1"}', values: 1x240 }
      - { series: 'p2p_daemon_answers{job="node",node="h1",role="voter"}', values: 1x240 }
      - { series: 'p2p_daemon_answers{job="node",node="h2",role="voter"}', values: 1x240 }
      - { series: 'p2p_daemon_answers{job="node",node="h3",role="voter"}', values: 1x240 }
      - { series: 'p2p_daemon_answers{job="node",node="h4",role="voter"}', values: 1x240 }
      - { series: 'p2p_daemon_knows_leader{job="node",node="h1"}', values: 1x240 }
      - { series: 'p2p_daemon_is_leader{job="node",node="h1"}', values: 1x240 }
      - { series: 'p2p_daemon_is_leader{job="node",node="h3"}', values: 0x240 }
      - { series: 'p2p_exporter_up{job="node",node="v1"}', values: 1x240 }
      - { series: 'p2p_daemon_running{job="node",node="v1"}', values: 1x240 }
      - { series: 'p2p_daemon_starts_total{job="node",node="v1"}', values: 1x240 }
      - { series: 'p2p_daemon_peers{job="node",node="v1"}', values: 4x240 }
      - { series: 'p2p_time_seconds{job="node",node="v1"}', values: 0.2+15x240 }
      - { series: 'p2p_time_seconds{job="node",node="h2"}', values: 0+15x240 }
      - { series: 'p2p_disk_free_bytes{job="node",node="v1",path="/"}', values: 50x240 }
      - { series: 'p2p_disk_size_bytes{job="node",node="v1",path="/"}', values: 100x240 }
      - { series: 'p2p_service_ready{job="node",node="v1",service="cloudflared"}', values: 1x240 }
      - { series: 'p2p_path_up{job="node",node="v1",path="tailscale",peer="h1"}', values: 1x240 }
      - { series: 'p2p_failures_to_cut_off{job="node",node="v1"}', values: 2x240 }
      - { series: 'p2p_drift{job="node",node="v1"}', values: 0x240 }
      - { series: 'p2p_secret_expiry_timestamp_seconds{secret="a key"}', values: 9999999x240 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - { labels: '{alertname="StandBy"}', value: 1 }
          - { labels: '{alertname="Watchdog"}', value: 1 }
      - expr: p2p:tell_well
        eval_time: 30m
        exp_samples: [{ labels: "p2p:tell_well", value: 1 }]
      - expr: p2p:quorum_margin
        eval_time: 30m
        exp_samples: [{ labels: "p2p:quorum_margin", value: 1 }]
    alert_rule_test:
      - {
          alertname: StandBy,
          eval_time: 30m,
          exp_alerts:
            [
              {
                exp_labels: { severity: none, job: node, node: h1 },
                exp_annotations:
                  {
                    summary: the monitor on h1 sends the messages,
                    runbook_url: "https://example.com/r#standby",
                  },
              },
            ],
        }
      - {
          alertname: Watchdog,
          eval_time: 30m,
          exp_alerts:
            [
              {
                exp_labels: { severity: none },
                exp_annotations:
                  { summary: this monitor works, runbook_url: "https://example.com/r#watchdog" },
              },
            ],
        }

  - name: a credential of the whole fleet expires in less than a week
    interval: 15s
    alert_rule_test:
      - { alertname: SecretExpires, eval_time: 1h, exp_alerts: [] }
      - alertname: SecretExpires
        eval_time: 90m
        exp_alerts:
          - exp_labels: { severity: warning, secret: "the fleet's service token" }
            exp_annotations:
              {
                summary: "the fleet's service token expires in 6d 23h 35m 0s",
                runbook_url: "https://example.com/r#secretexpires",
              }

  - name: a host is down
    interval: 15s
    input_series:
      - &ready { series: 'p2p_forwarder_ready{job="node",node="h2"}', values: 1x60 }
      - &h1 { series: 'up{job="node",node="h1",provider="hetzner",role="voter"}', values: 1x60 }
      - &h2 { series: 'up{job="node",node="h2",provider="hetzner",role="voter"}', values: 1x60 }
      - { series: 'up{job="node",node="v1",provider="vast",role="worker"}', values: 1x3 0x19 1x40 }
      # The other monitor reaches it: it is this one's path that is down.
      - { series: 'up{job="node",node="v2",provider="vast",role="worker"}', values: 1 0x59 }
      - { series: 'p2p_monitor_sees{job="node",node="h1",seen="v2"}', values: 1x60 }
      - { series: 'p2p_monitor_sees{job="node",node="h1",seen="v1"}', values: 1x4 0x60 }
    alert_rule_test:
      - { alertname: NodeDown, eval_time: 45s, exp_alerts: [] }
      - alertname: NodeDown
        eval_time: 2m
        exp_alerts:
          - exp_labels:
              { severity: warning, scope: node, job: node, node: v1, provider: vast, role: worker }
            exp_annotations:
              {
                summary: no monitor reaches the host,
                runbook_url: "https://example.com/r#nodedown",
              }
      - { alertname: NodeDown, eval_time: 8m, exp_alerts: [] }

  - name: a new host has ten minutes for its first answer
    interval: 15s
    input_series:
      - { series: 'p2p_forwarder_ready{job="node",node="h2"}', values: 1x480 }
      - { series: 'up{job="node",node="h1"}', values: 1x480 }
      - { series: 'up{job="node",node="h2"}', values: 1x480 }
      - { series: 'up{job="node",node="installed"}', values: _x8 0x30 1x450 }
      - { series: 'up{job="node",node="dead"}', values: _x8 0x480 }
    promql_expr_test:
      - expr: &fired count by (node) (last_over_time(ALERTS{alertname="NodeDown",alertstate="firing"}[15m]))
        eval_time: 11m
        exp_samples: []
      - { expr: *fired, eval_time: 13m, exp_samples: [{ labels: '{node="dead"}', value: 1 }] }
      - { expr: *fired, eval_time: 2h, exp_samples: [{ labels: '{node="dead"}', value: 1 }] }

  - name: a provider is down
    interval: 15s
    input_series:
      - *ready
      - *h1
      - *h2
      - { series: 'up{job="node",node="v1",provider="vast"}', values: 0x60 }
      - { series: 'up{job="node",node="v2",provider="vast"}', values: 0x60 }
      - { series: 'up{job="node",node="v3",provider="vast"}', values: 0x60 }
      # Two hosts are no provider's end.
      - { series: 'up{job="node",node="a1",provider="aws"}', values: 0x60 }
      - { series: 'up{job="node",node="a2",provider="aws"}', values: 0x60 }
    alert_rule_test:
      - alertname: ProviderDown
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: critical, provider: vast }
            exp_annotations:
              {
                summary: none of its 3 hosts answers,
                runbook_url: "https://example.com/r#providerdown",
              }

  - name: a monitor that has no way out accuses nobody
    interval: 15s
    input_series:
      - *ready
      - *h2
      - { series: 'up{job="node",node="h1",provider="hetzner",role="voter"}', values: 0x60 }
      - { series: 'up{job="node",node="v1",provider="vast"}', values: 0x60 }
      - { series: 'up{job="node",node="v2",provider="vast"}', values: 0x60 }
      - { series: 'up{job="node",node="v3",provider="vast"}', values: 0x60 }
      - { series: 'up{job="alertmanager"}', values: 1x60 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="Watchdog"}', value: 1 }]
      - expr: p2p:tell_well
        eval_time: 10m
        exp_samples: [{ labels: "p2p:tell_well", value: 0 }]

  - name: a monitor whose messages get nowhere is not well
    interval: 15s
    input_series:
      - *ready
      - *h1
      - *h2
      - { series: 'up{job="alertmanager"}', values: 1x60 }
      - { series: 'alertmanager_notifications_total{integration="slack"}', values: 0+1x60 }
      - { series: 'alertmanager_notifications_failed_total{integration="slack"}', values: 0+1x60 }
    promql_expr_test:
      - expr: p2p:tell_well
        eval_time: 10m
        exp_samples: [{ labels: "p2p:tell_well", value: 0 }]

  - name: what a host lacks
    interval: 15s
    input_series:
      - *ready
      - *h1
      - *h2
      - { series: 'p2p_exporter_up{job="node",node="v1"}', values: 0x60 }
      - { series: 'p2p_disk_free_bytes{job="node",node="v1",path="/"}', values: 14x60 }
      - { series: 'p2p_disk_size_bytes{job="node",node="v1",path="/"}', values: 100x60 }
      - { series: 'p2p_gpu_healthy{job="node",node="v1"}', values: 0x60 }
      - { series: 'p2p_gpu_healthy{job="node",node="h1"}', values: 1x60 }
      - {
          series: 'p2p_gpu_error_info{job="node",node="v1",error="nvidia-smi is missing"}',
          values: 1x60,
        }
      - { series: 'p2p_time_seconds{job="node",node="v1"}', values: 90+15x60 }
      - { series: 'p2p_time_seconds{job="node",node="h1"}', values: 0+15x60 }
      - { series: 'p2p_time_seconds{job="node",node="h2"}', values: 0+15x60 }
      - { series: 'p2p_service_ready{job="node",node="v1",service="cloudflared"}', values: 0x60 }
      - {
          series: 'p2p_path_up{job="node",node="v1",provider="vast",path="tailscale",peer="h1"}',
          values: 0x60,
        }
      - {
          series: 'p2p_path_up{job="node",node="v1",provider="vast",path="tailscale",peer="h2"}',
          values: 0x60,
        }
      - {
          series: 'p2p_path_up{job="node",node="v1",provider="vast",path="cloudflare",peer="h1"}',
          values: 1x60,
        }
      - { series: 'p2p_failures_to_cut_off{job="node",node="v1"}', values: 1x60 }
      - { series: 'p2p_failures_to_cut_off{job="node",node="v2"}', values: 0x60 }
      - { series: 'p2p_drift{job="node",node="v1"}', values: 2x80 }
      - {
          series: 'p2p_drift_info{job="node",node="v1",what="cloudflared, firewall rules"}',
          values: 1x80,
        }
      - {
          series: 'p2p_secret_expiry_timestamp_seconds{job="node",node="v1",provider="vast",secret="a key"}',
          values: 87600x80,
        }
    alert_rule_test:
      - alertname: ExporterDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: &v1 { severity: warning, scope: node, job: node, node: v1 }
            exp_annotations:
              {
                summary: "the exporter has written nothing for 3 minutes, so the state of the daemon is unknown",
                runbook_url: "https://example.com/r#exporterdown",
              }
      - alertname: DiskNearlyFull
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, scope: node, job: node, node: v1, path: / }
            exp_annotations:
              summary: / has 14% left
              description: from 88 % of its data's disk, the daemon deletes selfplay older than seven days, copied or not, and small or merged folders of data/games/synced
              runbook_url: https://example.com/r#disknearlyfull
      - alertname: GpuUnavailable
        eval_time: 10m
        exp_alerts:
          - exp_labels: *v1
            exp_annotations:
              summary: a GPU is missing or does not work
              description: nvidia-smi is missing
              runbook_url: "https://example.com/r#gpuunavailable"
      - alertname: ClockOff
        eval_time: 10m
        exp_alerts:
          - exp_labels: *v1
            exp_annotations:
              { summary: the clock is off by 1m 30s, runbook_url: "https://example.com/r#clockoff" }
      - alertname: ServiceNotReady
        eval_time: 10m
        exp_alerts:
          - exp_labels:
              { severity: warning, scope: node, job: node, node: v1, service: cloudflared }
            exp_annotations:
              {
                summary: cloudflared is not ready,
                runbook_url: "https://example.com/r#servicenotready",
              }
      - alertname: PathLost
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: info, scope: node, node: v1, provider: vast, path: tailscale }
            exp_annotations:
              {
                summary: tailscale reaches fewer than half of its peers,
                runbook_url: "https://example.com/r#pathlost",
              }
      - alertname: OneFailureFromCutOff
        eval_time: 10m
        exp_alerts:
          - exp_labels: *v1
            exp_annotations:
              {
                summary: "one more failure and it reaches too few voters",
                runbook_url: "https://example.com/r#onefailurefromcutoff",
              }
      - alertname: CutOff
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, scope: node, job: node, node: v2 }
            exp_annotations:
              { summary: it reaches too few voters, runbook_url: "https://example.com/r#cutoff" }
      - alertname: Drift
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: info, scope: node, job: node, node: v1 }
            exp_annotations:
              {
                summary: changed by hand,
                description: "cloudflared, firewall rules",
                runbook_url: "https://example.com/r#drift",
              }
      - alertname: SecretExpires
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, node: v1, provider: vast, secret: a key }
            exp_annotations:
              {
                summary: a key expires in 1d 0h 0m 0s,
                runbook_url: "https://example.com/r#secretexpires",
              }

  - name: what a daemon has
    interval: 15s
    input_series:
      - *ready
      - *h1
      - *h2
      # It crashes again and again, for want of a package.
      - { series: 'p2p_daemon_answers{job="node",node="v1"}', values: 0x60 }
      - { series: 'p2p_daemon_running{job="node",node="v1"}', values: 0x60 }
      - { series: 'p2p_daemon_starts_total{job="node",node="v1"}', values: 0+1x60 }
      - {
          series: 'p2p_daemon_error_info{job="node",node="v1",kind="missing-module",error="No module named ''yaml''"}',
          values: 1x60,
        }
      # It hangs.
      - { series: 'p2p_daemon_answers{job="node",node="v2"}', values: 0x60 }
      - { series: 'p2p_daemon_running{job="node",node="v2"}', values: 1x60 }
      - { series: 'p2p_daemon_start_time_seconds{job="node",node="v2"}', values: 0x60 }
      - { series: 'p2p_daemon_starts_total{job="node",node="v2"}', values: 1x60 }
      - {
          series: 'p2p_daemon_error_info{job="node",node="v2",kind="no-answer",error="timed out"}',
          values: 1x60,
        }
      # Its training loop stalls.
      - { series: 'p2p_long_stall_seconds{job="node",node="v4",program="loop"}', values: 90x60 }
      - {
          series: 'p2p_long_stall_info{node="v4",program="loop",what="scan in a.py"}',
          values: 1x60,
        }
      # Nobody has started it.
      - { series: 'p2p_daemon_running{job="node",node="v3"}', values: 0x60 }
      - { series: 'p2p_daemon_starts_total{job="node",node="v3"}', values: 0x60 }
      # It knows nobody, though others run.
      - { series: 'p2p_daemon_peers{job="node",node="v4"}', values: 0x60 }
      - { series: 'p2p_daemon_answers{job="node",node="v4"}', values: 1x60 }
      - { series: 'p2p_daemon_answers{job="node",node="h1",role="voter"}', values: 1x60 }
      - { series: 'p2p_daemon_start_time_seconds{job="node",node="v4"}', values: 0x60 }
    alert_rule_test:
      - alertname: DaemonCrashLoop
        eval_time: 10m
        exp_alerts:
          - exp_labels: *v1
            exp_annotations:
              {
                summary: daemon started 20 times in 5 min,
                description: "No module named 'yaml'",
                runbook_url: "https://example.com/r#daemoncrashloop",
              }
      - alertname: DaemonMissingModule
        eval_time: 10m
        exp_alerts:
          - exp_labels: *v1
            exp_annotations:
              {
                summary: a Python package is missing,
                description: "No module named 'yaml'",
                runbook_url: "https://example.com/r#daemonmissingmodule",
              }
      - alertname: DaemonHung
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, scope: node, job: node, node: v2 }
            exp_annotations:
              {
                summary: the daemon runs but does not answer,
                description: timed out,
                runbook_url: "https://example.com/r#daemonhung",
              }
      - alertname: LongStall
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, scope: node, job: node, node: v4, program: loop }
            exp_annotations:
              {
                summary: the training loop has stalled for 1m 30s,
                description: scan in a.py,
                runbook_url: "https://example.com/r#longstall",
              }
      - alertname: DaemonNotRunning
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, scope: node, job: node, node: v3 }
            exp_annotations:
              {
                summary: the daemon does not run,
                description: "",
                runbook_url: "https://example.com/r#daemonnotrunning",
              }
      - alertname: DaemonIsolated
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, scope: node, job: node, node: v4 }
            exp_annotations:
              {
                summary: the daemon runs but has no peers,
                runbook_url: "https://example.com/r#daemonisolated",
              }

  - name: voters are lost, one after the other
    interval: 15s
    input_series:
      - *ready
      - *h1
      - *h2
      - { series: 'p2p_daemon_answers{job="node",node="h1",role="voter"}', values: 1x200 }
      - { series: 'p2p_daemon_answers{job="node",node="h2",role="voter"}', values: 1x40 0x200 }
      # Only the other monitor reaches this one.
      - { series: 'p2p_monitor_voter_answers{job="node",node="h1",seen="h3"}', values: 1x200 }
    alert_rule_test:
      - alertname: QuorumMarginZero
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              {
                summary: "3 of 5 voters answer: one more failure loses the quorum",
                runbook_url: "https://example.com/r#quorummarginzero",
              }
      - { alertname: QuorumLost, eval_time: 8m, exp_alerts: [] }
      - alertname: QuorumLost
        eval_time: 14m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              {
                summary: "2 of 5 voters answer, and 3 are needed",
                runbook_url: "https://example.com/r#quorumlost",
              }

  - name: the leader dies, and its followers still name it
    interval: 15s
    input_series:
      - *ready
      - *h1
      - *h2
      - { series: 'p2p_daemon_is_leader{job="node",node="h3"}', values: 1x20 stale }
      - { series: 'p2p_daemon_answers{job="node",node="h3"}', values: 1x20 stale }
      - &follows { series: 'p2p_daemon_is_leader{job="node",node="h2"}', values: 0x60 }
      - &knows { series: 'p2p_daemon_knows_leader{job="node",node="h2"}', values: 1x60 }
    alert_rule_test:
      - { alertname: NoLeader, eval_time: 7m, exp_alerts: [] }
      - alertname: NoLeader
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              { summary: no daemon leads, runbook_url: "https://example.com/r#noleader" }

  - name: only the other monitor reaches the leader
    interval: 15s
    input_series:
      - *ready
      - *h1
      - *h2
      - *follows
      - *knows
      - { series: 'p2p_daemon_is_leader{job="node",node="h3"}', values: 1x20 stale }
      - { series: 'p2p_daemon_answers{job="node",node="h3"}', values: 1x20 stale }
      - { series: 'p2p_monitor_sees{job="node",node="h1",seen="h3"}', values: 1x60 }
    alert_rule_test:
      - { alertname: NoLeader, eval_time: 14m, exp_alerts: [] }

  - name: an exporter that ends takes nobody's vote
    interval: 15s
    input_series:
      - *ready
      - *h1
      - *h2
      - { series: 'p2p_daemon_answers{job="node",node="h1",role="voter"}', values: 1x60 }
      - { series: 'p2p_daemon_answers{job="node",node="h2",role="voter"}', values: 1x60 }
      - { series: 'p2p_daemon_answers{job="node",node="h3",role="voter"}', values: 1x10 stale }
      - { series: 'p2p_exporter_up{job="node",node="h3",role="voter"}', values: 1x10 0x49 }
      # This one is down, exporter and all.
      - { series: 'p2p_daemon_answers{job="node",node="h4",role="voter"}', values: 1x10 stale }
      - { series: 'p2p_exporter_up{job="node",node="h4",role="voter"}', values: 1x10 stale }
    promql_expr_test:
      - expr: p2p:voters_answering
        eval_time: 10m
        exp_samples: [{ labels: "p2p:voters_answering", value: 3 }]

  - name: two lead
    interval: 15s
    input_series:
      - { series: 'p2p_daemon_is_leader{job="node",node="h1"}', values: 1x60 }
      - { series: 'p2p_daemon_is_leader{job="node",node="h3"}', values: 1x60 }
    alert_rule_test:
      - alertname: SeveralLeaders
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              {
                summary: h1 h3 lead at the same time,
                runbook_url: "https://example.com/r#severalleaders",
              }

  - name: the other monitor ends
    interval: 15s
    input_series:
      - *ready
      - *h1
      - *h2
      - { series: 'p2p_monitor_well{job="node",node="h1"}', values: 1x40 _x200 }
    alert_rule_test:
      - { alertname: OtherMonitorDown, eval_time: 9m, exp_alerts: [] }
      - alertname: OtherMonitorDown
        eval_time: 18m
        exp_alerts:
          - exp_labels: { severity: critical, node: h1 }
            exp_annotations:
              {
                summary: the monitor on h1 is down or cannot deliver messages,
                runbook_url: "https://example.com/r#othermonitordown",
              }
      # And so this one speaks.
      - { alertname: StandBy, eval_time: 18m, exp_alerts: [] }

  - name: a worker that says that it leads ends no alert
    interval: 15s
    input_series:
      - { series: 'p2p_forwarder_ready{job="node",node="h2"}', values: 1x60 }
      - { series: 'up{job="node",node="h2",role="voter"}', values: 1x60 }
      - { series: 'up{job="node",node="v1",role="worker"}', values: 1x60 }
      - { series: 'p2p_daemon_is_leader{job="node",node="h2",role="voter"}', values: 0x60 }
      - { series: 'p2p_daemon_is_leader{job="node",node="v1",role="worker"}', values: 1x60 }
      - { series: 'p2p_daemon_knows_leader{job="node",node="v1",role="worker"}', values: 1x60 }
      - { series: 'p2p_exporter_up{job="node",node="v1",role="worker"}', values: 0x60 }
    alert_rule_test:
      - alertname: NoLeader
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              { summary: no daemon leads, runbook_url: "https://example.com/r#noleader" }

  - name: a worker's absurd values end no alert
    interval: 15s
    input_series:
      - { series: 'p2p_daemon_is_leader{job="node",node="h1",role="voter"}', values: 1x60 }
      - { series: 'p2p_daemon_is_leader{job="node",node="h3",role="voter"}', values: 1x60 }
      - { series: 'p2p_daemon_is_leader{job="node",node="v1",role="worker"}', values: -5x60 }
      - { series: 'p2p_time_seconds{job="node",node="h1"}', values: 0+15x60 }
      - { series: 'p2p_time_seconds{job="node",node="v1"}', values: NaN NaN NaN NaN NaN }
    alert_rule_test:
      - alertname: SeveralLeaders
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: h1 h3 lead at the same time
              runbook_url: https://example.com/r#severalleaders
    promql_expr_test:
      - expr: count(p2p:clock_offset_seconds)
        eval_time: 1m
        exp_samples: [{ value: 1 }]

  - name: the last worker that answers does not end QuorumLost by falling silent
    interval: 15s
    input_series:
      - { series: 'p2p_forwarder_ready{job="node",node="h2"}', values: 1x60 }
      - { series: 'up{job="node",node="h2",role="voter"}', values: 1x60 }
      - { series: 'p2p_daemon_answers{job="node",node="h2",role="voter"}', values: 1x60 }
      - { series: 'up{job="node",node="v1",role="worker"}', values: 1x12 0x48 }
    alert_rule_test:
      - alertname: QuorumLost
        eval_time: 14m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: 1 of 5 voters answer, and 3 are needed
              runbook_url: https://example.com/r#quorumlost
