# promtool's tests of the alerts about work, with the default windows. cases.ts has those of the limits.
rule_files: [rules.yml]
evaluation_interval: 1m
tests:
  - name: a full disk is reported after ten minutes, until it is cleaned; not on a drained node
    input_series:
      - { series: 'p2p_disk_used_percent{node="v1"}', values: 72.6x20 40x10 }
      - { series: 'p2p_work_limit{node="v1",cause="disk"}', values: 70x30 }
      - { series: 'p2p_work_expected{node="v1",kind="selfplay"}', values: 1x30 }
      - { series: 'p2p_disk_used_percent{node="v2"}', values: 90x30 }
      - { series: 'p2p_work_limit{node="v2",cause="disk"}', values: 70x30 }
      - { series: 'p2p_work_expected{node="v2",kind="selfplay"}', values: 0x30 }
      # A worker that says it leads does not set the others' limits.
      - { series: 'p2p_daemon_is_leader{node="v3",role="worker"}', values: 1x30 }
      - { series: 'p2p_work_limit{node="v3",cause="disk"}', values: 1x30 }
    alert_rule_test:
      - { eval_time: 9m, alertname: NodeGetsNoWork, exp_alerts: [] }
      - eval_time: 10m
        alertname: NodeGetsNoWork
        exp_alerts:
          - exp_labels: { node: v1, cause: disk, severity: warning, scope: node }
            exp_annotations:
              summary: disk 72 % full
              description: limit 70
              runbook_url: https://example.com/r#nodegetsnowork
      - { eval_time: 23m, alertname: NodeGetsNoWork, exp_alerts: [] }

  - name: an idle GPU is reported after 30 minutes, also with a missed scrape
    input_series:
      - { series: 'p2p_gpu_used_percent{node="v1"}', values: 9x14 stale 9x19 80x5 }
      - { series: 'p2p_work_expected{node="v1",kind="selfplay"}', values: 1x14 stale 1x25 }
      - { series: 'p2p_work_expected{node="v1",kind="training"}', values: 1x14 stale 1x25 }
      # At the limit; busy once; not meant to work.
      - { series: 'p2p_gpu_used_percent{node="v2"}', values: 10x40 }
      - { series: 'p2p_work_expected{node="v2",kind="selfplay"}', values: 1x40 }
      - { series: 'p2p_gpu_used_percent{node="v3"}', values: 0x19 60 0x20 }
      - { series: 'p2p_work_expected{node="v3",kind="selfplay"}', values: 1x40 }
      - { series: 'p2p_gpu_used_percent{node="v4"}', values: 0x40 }
      - { series: 'p2p_work_expected{node="v4",kind="selfplay"}', values: 0x40 }
    alert_rule_test:
      - { eval_time: 29m, alertname: GpuIdle, exp_alerts: [] }
      - eval_time: 30m
        alertname: GpuIdle
        exp_alerts:
          - exp_labels: { node: v1, severity: warning, scope: node }
            exp_annotations:
              summary: the GPU has been below 10 % for 30m 0s
              runbook_url: https://example.com/r#gpuidle
      - { eval_time: 37m, alertname: GpuIdle, exp_alerts: [] }

  - name: jobs that use no GPU are reported after ten minutes
    input_series:
      - { series: 'p2p_jobs{node="v1",kind="selfplay"}', values: 2x12 0x5 }
      - { series: 'p2p_jobs{node="v1",kind="training"}', values: 1x12 0x5 }
      - { series: 'p2p_gpu_used_percent{node="v1"}', values: 4x20 }
      - { series: 'p2p_work_expected{node="v1",kind="selfplay"}', values: 1x20 }
      # At the limit; without a GPU; drained.
      - { series: 'p2p_jobs{node="v2",kind="selfplay"}', values: 2x20 }
      - { series: 'p2p_gpu_used_percent{node="v2"}', values: 5x20 }
      - { series: 'p2p_work_expected{node="v2",kind="selfplay"}', values: 1x20 }
      - { series: 'p2p_jobs{node="v3",kind="selfplay"}', values: 2x20 }
      - { series: 'p2p_work_expected{node="v3",kind="selfplay"}', values: 1x20 }
      - { series: 'p2p_jobs{node="v4",kind="selfplay"}', values: 2x20 }
      - { series: 'p2p_gpu_used_percent{node="v4"}', values: 0x20 }
      - { series: 'p2p_work_expected{node="v4",kind="selfplay"}', values: 0x20 }
    alert_rule_test:
      - { eval_time: 9m, alertname: JobsStalled, exp_alerts: [] }
      - eval_time: 10m
        alertname: JobsStalled
        exp_alerts:
          - exp_labels: { node: v1, severity: warning, scope: node }
            exp_annotations:
              summary: 3 jobs run while the GPU is below 5 %
              runbook_url: https://example.com/r#jobsstalled
      - { eval_time: 14m, alertname: JobsStalled, exp_alerts: [] }

  - name: a leader without a new game for two hours is reported; models are not expected where nobody trains
    input_series:
      - { series: 'p2p_daemon_is_leader{node="h1",role="voter"}', values: 1x130 }
      - { series: 'p2p_drained{node="h1"}', values: 0x130 }
      - { series: 'p2p_daemon_start_time_seconds{node="h1"}', values: -100000x130 }
      - { series: 'p2p_newest_file_timestamp_seconds{node="h1",kind="game"}', values: 0x124 7500x5 }
      - { series: 'p2p_daemon_is_leader{node="h3",role="voter"}', values: 0x130 }
      - { series: 'p2p_drained{node="h3"}', values: 0x130 }
      - { series: 'p2p_newest_file_timestamp_seconds{node="h3",kind="game"}', values: 0x130 }
      - { series: 'p2p_work_expected{node="v1",kind="selfplay"}', values: 1x130 }
      - { series: 'p2p_work_expected{node="v1",kind="training"}', values: 0x130 }
    alert_rule_test:
      - { eval_time: 120m, alertname: NoNewResults, exp_alerts: [] }
      - eval_time: 121m
        alertname: NoNewResults
        exp_alerts:
          - exp_labels: { node: h1, kind: game, severity: warning }
            exp_annotations:
              summary: the leader has got no new game for 2h 1m 0s
              runbook_url: https://example.com/r#nonewresults
      - { eval_time: 126m, alertname: NoNewResults, exp_alerts: [] }

  - name: a leader that never got a model is reported a day after its start, until it is drained
    input_series:
      - { series: 'p2p_daemon_is_leader{node="h1",role="voter"}', values: 1x10 }
      - { series: 'p2p_drained{node="h1"}', values: 0x5 1x5 }
      - { series: 'p2p_daemon_start_time_seconds{node="h1"}', values: -86280x10 }
      - { series: 'p2p_work_expected{node="v1",kind="training"}', values: 1x10 }
    alert_rule_test:
      - { eval_time: 2m, alertname: NoNewResults, exp_alerts: [] }
      - eval_time: 3m
        alertname: NoNewResults
        exp_alerts:
          - exp_labels: { node: h1, kind: model, severity: warning }
            exp_annotations:
              summary: the leader has got no new model for 1d 0h 1m 0s
              runbook_url: https://example.com/r#nonewresults
      - { eval_time: 7m, alertname: NoNewResults, exp_alerts: [] }
