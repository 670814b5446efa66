# promtool's tests of when these alerts fire and end, and of their messages. problemCases.ts has the conditions of those about jobs.
rule_files: [rules.yml]
evaluation_interval: 1m
tests:
  - name: a node whose jobs fail is named with its provider and its last error
    input_series:
      - { series: 'up{job="node",node="v1",provider="vast"}', values: 1x20 }
      - {
          series: 'p2p_queue_own_failures{node="h1",worker="v1",type="training"}',
          values: 4x9 stale,
        }
      - {
          series: 'p2p_queue_last_error_info{node="h1",worker="v1",type="training",error="out of memory"}',
          values: 1x20,
        }
      - {
          series: 'p2p_queue_last_error_info{node="h1",type="training",error="another one"}',
          values: 1x20,
        }
    alert_rule_test:
      - { eval_time: 4m, alertname: JobsFailOnNode, exp_alerts: [] }
      - eval_time: 5m
        alertname: JobsFailOnNode
        exp_alerts:
          - exp_labels: { node: v1, provider: vast, type: training, severity: warning, scope: node }
            exp_annotations:
              summary: 4 training jobs in a row have failed, while other nodes complete them
              description: out of memory
              runbook_url: https://example.com/r#jobsfailonnode
      - { eval_time: 12m, alertname: JobsFailOnNode, exp_alerts: [] }

  - name: a fleet that completes nothing is reported until it completes a job
    input_series:
      - { series: 'p2p_queue_failures_in_a_row{node="h1"}', values: 19x20 }
      - { series: 'p2p_queue_completed_age_seconds{node="h1"}', values: _x12 5x5 }
      - { series: 'p2p_queue_last_error_info{node="h1",error="execution_failed"}', values: 1x20 }
      - {
          series: 'p2p_queue_last_error_info{node="h1",type="training",error="an older one"}',
          values: 1x20,
        }
    alert_rule_test:
      - { eval_time: 9m, alertname: NothingCompletes, exp_alerts: [] }
      - eval_time: 10m
        alertname: NothingCompletes
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: 19 jobs in a row have failed
              description: execution_failed
              runbook_url: https://example.com/r#nothingcompletes
      - { eval_time: 12m, alertname: NothingCompletes, exp_alerts: [] }

  - name: an abandoned job is named, and a training that has just ended is not
    input_series:
      - {
          series: 'p2p_queue_claim_age_seconds{node="h1",worker="v1",type="training",id="3f2a",needs="process"}',
          values: 600+60x9 stale,
        }
      - { series: 'p2p_claim_processes{node="v1",provider="vast"}', values: 0x20 }
      - {
          series: 'p2p_queue_claim_age_seconds{node="h1",worker="v2",type="training",id="77b0",needs="process"}',
          values: 9000+60x6 stale,
        }
      - { series: 'p2p_claim_processes{node="v2",provider="vast"}', values: 1x3 0x16 }
    alert_rule_test:
      - { eval_time: 5m, alertname: JobAbandoned, exp_alerts: [] }
      - eval_time: 9m
        alertname: JobAbandoned
        exp_alerts:
          - exp_labels:
              { node: v1, provider: vast, type: training, id: 3f2a, severity: warning, scope: node }
            exp_annotations:
              summary: it claimed the training job 3f2a 19m 0s ago, but no process works on it
              runbook_url: https://example.com/r#jobabandoned
      - { eval_time: 12m, alertname: JobAbandoned, exp_alerts: [] }

  - name: a queue is unreadable only while neither monitor reads it
    input_series:
      - { series: 'p2p_queue_error_info{node="h1",error="/work/status: timed out"}', values: 1x30 }
      - { series: 'p2p_queue_failures_in_a_row{node="h2"}', values: 0x4 stale }
    alert_rule_test:
      - { eval_time: 19m, alertname: QueueUnreadable, exp_alerts: [] }
      - eval_time: 20m
        alertname: QueueUnreadable
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: no monitor can read the leader's queue, so failing jobs go unnoticed
              description: "/work/status: timed out"
              runbook_url: https://example.com/r#queueunreadable

  - name: a daemon that sees no GPU is reported until its restart
    input_series:
      - { series: 'p2p_daemon_sees_gpu{node="v1"}', values: 0x6 1x3 }
      - { series: 'p2p_work_expected{node="v1",kind="training"}', values: 1x10 }
    alert_rule_test:
      - eval_time: 5m
        alertname: DaemonSeesNoGpu
        exp_alerts:
          - exp_labels: { node: v1, severity: warning, scope: node }
            exp_annotations:
              summary: the daemon found no GPU at its start, so it gets no training
              runbook_url: https://example.com/r#daemonseesnogpu
      - { eval_time: 7m, alertname: DaemonSeesNoGpu, exp_alerts: [] }

  - name: new candidates do not hide that no model is promoted
    input_series:
      - { series: 'p2p_daemon_is_leader{node="h1",role="voter"}', values: 1x5 }
      - { series: 'p2p_drained{node="h1"}', values: 0x5 }
      - { series: 'p2p_newest_file_timestamp_seconds{node="h1",kind="model"}', values: 0+60x5 }
      - {
          series: 'p2p_newest_file_timestamp_seconds{node="h1",kind="promoted-model"}',
          values: -259200x5,
        }
      - { series: 'p2p_work_expected{node="v1",kind="training"}', values: 1x5 }
    alert_rule_test:
      - eval_time: 1m
        alertname: NoNewResults
        exp_alerts:
          - exp_labels: { node: h1, kind: promoted-model, severity: warning }
            exp_annotations:
              summary: the leader has got no new promoted model for 3d 0h 1m 0s
              runbook_url: https://example.com/r#nonewresults
