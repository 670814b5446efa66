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

  - name: the time without a leader does not count as an unreadable queue
    input_series:
      # The exporter reads the queue once a minute, so its error outlasts the outage.
      - { series: 'p2p_queue_error_info{node="h1",error="no leader"}', values: 1x21 stale }
      - { series: 'ALERTS{alertname="NoLeader",alertstate="firing"}', values: _x3 1x17 stale }
    alert_rule_test:
      - { eval_time: 21m, alertname: QueueUnreadable, exp_alerts: [] }

  - name: an unreadable queue is not reported as recovered when the quorum is lost
    input_series:
      - { series: 'p2p_queue_error_info{node="h1",error="status 500"}', values: 1x30 }
      - { series: 'ALERTS{alertname="QuorumLost",alertstate="firing"}', values: _x18 1x12 }
    alert_rule_test:
      - eval_time: 25m
        alertname: QueueUnreadable
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: no monitor can read the leader's queue, so failing jobs go unnoticed
              description: status 500
              runbook_url: https://example.com/r#queueunreadable

  - name: copies and results have time to catch up when a leader returns
    input_series:
      - { series: 'p2p_forwarder_ready{node="h2"}', values: 1x50 }
      - { series: 'up{job="node",node="h1"}', values: 1x50 }
      - { series: 'up{job="node",node="h2"}', values: 1x50 }
      - { series: 'p2p_daemon_answers{node="h1",role="voter"}', values: 1x50 }
      - { series: 'p2p_daemon_answers{node="h2",role="voter"}', values: 1x50 }
      - { series: 'p2p_daemon_answers{node="h3",role="voter"}', values: 1x50 }
      - { series: 'p2p_daemon_is_leader{node="h1",role="voter"}', values: 0x29 1x20 }
      - { series: 'p2p_copy_failing_sources{node="v1",rule="models"}', values: 0x9 1x22 0x20 }
      - { series: 'p2p_results_kept{node="v1",state="waiting"}', values: 1x32 0x20 }
      - { series: 'p2p_copy_failing_sources{node="v2",rule="models"}', values: 0x9 1x40 }
      - { series: 'p2p_results_kept{node="v2",state="waiting"}', values: 1x50 }
    alert_rule_test:
      - { eval_time: 32m, alertname: CopyFails, exp_alerts: [] }
      - { eval_time: 32m, alertname: ResultNotDelivered, exp_alerts: [] }
      - eval_time: 35m
        alertname: CopyFails
        exp_alerts: &copyOfV2
          - exp_labels: { node: v2, rule: models, severity: warning, scope: node }
            exp_annotations:
              summary: the copy models keeps failing
              description: ""
              runbook_url: https://example.com/r#copyfails
      - eval_time: 47m
        alertname: ResultNotDelivered
        exp_alerts: &resultOfV2
          - exp_labels: { node: v2, state: waiting, severity: warning, scope: node }
            exp_annotations:
              summary: "results that wait for the leader: 1"
              runbook_url: https://example.com/r#resultnotdelivered

  - name: a failing copy and a waiting result are not reported as recovered when the quorum is lost
    input_series:
      - { series: 'ALERTS{alertname="QuorumLost",alertstate="firing"}', values: _x18 1x22 }
      - { series: 'p2p_copy_failing_sources{node="v1",rule="models"}', values: 0x19 1x20 }
      - { series: 'p2p_results_kept{node="v1",state="waiting"}', values: 0x19 1x20 }
      # One scrape of this node fails meanwhile.
      - { series: 'p2p_copy_failing_sources{node="v2",rule="models"}', values: 1x20 stale 1x19 }
      - { series: 'p2p_results_kept{node="v2",state="waiting"}', values: 1x20 stale 1x19 }
    alert_rule_test:
      - { eval_time: 38m, alertname: CopyFails, exp_alerts: *copyOfV2 }
      - { eval_time: 38m, alertname: ResultNotDelivered, exp_alerts: *resultOfV2 }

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

  - name: one copy that is dated in the future does not hide that a self-managed leader promotes nothing
    input_series:
      - { series: 'p2p:member_leads{node="h1",provider="local"}', values: 1x5 }
      - {
          series: 'p2p_newest_file_timestamp_seconds{node="v1",kind="promoted-model"}',
          values: -259200x5,
        }
      - {
          series: 'p2p_newest_file_timestamp_seconds{node="v2",kind="promoted-model"}',
          values: 900000x5,
        }
      - { series: 'p2p_work_expected{node="v1",kind="training"}', values: 1x5 }
    alert_rule_test:
      - eval_time: 1m
        alertname: NoNewResults
        exp_alerts:
          - exp_labels: { node: h1, provider: local, kind: promoted-model, severity: warning }
            exp_annotations:
              summary: the leader has got no new promoted model for 3d 0h 1m 0s
              runbook_url: https://example.com/r#nonewresults

  - name: a service that crashes is reported with its error; one that stands by or restarts once is not
    input_series:
      - {
          series: 'p2p_team_service_state{node="h1",service="loop",state="crashed"}',
          values: 1x1 stale,
        }
      - {
          series: 'p2p_team_service_state{node="h1",service="loop",state="stopped"}',
          values: _x2 1x2 stale,
        }
      - {
          series: 'p2p_team_service_error_info{node="h1",service="loop",error="KeyError"}',
          values: 1x4 stale,
        }
      - { series: 'p2p_team_service_state{node="h2",service="loop",state="standby"}', values: 1x10 }
      - {
          series: 'p2p_team_service_state{node="v1",service="web",state="crashed"}',
          values: _ 1 stale,
        }
      - {
          series: 'p2p_team_service_state{node="v1",service="web",state="running"}',
          values: _x2 1x8,
        }
    alert_rule_test:
      - eval_time: 3m
        alertname: TeamServiceDown
        exp_alerts:
          - exp_labels: { node: h1, service: loop, severity: warning, scope: node }
            exp_annotations:
              summary: the service loop is down, or keeps crashing
              description: KeyError
              runbook_url: https://example.com/r#teamservicedown
      - { eval_time: 8m, alertname: TeamServiceDown, exp_alerts: [] }

  - name: a copy that keeps failing and a stopped copier are reported; a copy that is only behind is not
    input_series:
      - { series: 'p2p_copy_failing_sources{node="v1",rule="models"}', values: 1x5 0x5 }
      - {
          series: 'p2p_copy_error_info{node="v1",rule="models",error="h1: the disk is full"}',
          values: 1x5,
        }
      - { series: 'p2p_copier_running{node="v2"}', values: 0x5 1x5 }
      # This copier cannot write its status.
      - { series: 'p2p_copier_running{node="v4"}', values: 0x5 1x5 }
      - { series: 'p2p_disk_problem{node="v4",cause="full",path="/"}', values: 1x2 }
      - { series: 'p2p_copy_failing_sources{node="v3",rule="models"}', values: 0x10 }
      - { series: 'p2p_copy_behind_files{node="v3",rule="models"}', values: 9x10 }
    alert_rule_test:
      - eval_time: 3m
        alertname: CopyFails
        exp_alerts:
          - exp_labels: { node: v1, rule: models, severity: warning, scope: node }
            exp_annotations:
              summary: the copy models keeps failing
              description: "h1: the disk is full"
              runbook_url: https://example.com/r#copyfails
          - exp_labels: { node: v2, severity: warning, scope: node }
            exp_annotations:
              summary: the copier is not running
              description: ""
              runbook_url: https://example.com/r#copyfails
      - { eval_time: 6m, alertname: CopyFails, exp_alerts: [] }

  - name: a large deletion, a file that stays behind and a mount that takes no files are named
    input_series:
      - { series: 'p2p_standby_unaccepted_files{node="v1"}', values: 1x10 }
      - { series: 'p2p_standby_deletion_info{node="v1",what="games.db"}', values: 1x10 }
      - { series: 'p2p_standby_behind_seconds{node="v1"}', values: 600+60x10 }
      - { series: 'p2p_standby_behind_info{node="v1",error="elo.db is too large"}', values: 1x10 }
      - { series: 'p2p_disk_problem{node="v1",cause="no-inodes",path="/data"}', values: 1x10 }
    alert_rule_test:
      - { eval_time: 4m, alertname: LargeDeletion, exp_alerts: [] }
      - eval_time: 5m
        alertname: LargeDeletion
        exp_alerts:
          - exp_labels: { node: v1, severity: warning, scope: node }
            exp_annotations:
              summary: "files that have vanished from the leader, and that the standby keeps: 1"
              description: games.db
              runbook_url: https://example.com/r#largedeletion
      - { eval_time: 4m, alertname: StandbyFileBehind, exp_alerts: [] }
      - eval_time: 5m
        alertname: StandbyFileBehind
        exp_alerts:
          - exp_labels: { node: v1, severity: warning, scope: node }
            exp_annotations:
              summary: "a file of the standby's copy has been behind for 15m 0s"
              description: elo.db is too large
              runbook_url: https://example.com/r#standbyfilebehind
      - { eval_time: 4m, alertname: StorageFails, exp_alerts: [] }
      - eval_time: 5m
        alertname: StorageFails
        exp_alerts:
          - exp_labels: { node: v1, severity: warning, scope: node, cause: no-inodes, path: /data }
            exp_annotations:
              summary: "the disk at /data is out of inodes"
              runbook_url: https://example.com/r#storagefails

  - name: a stale copy on the standby is reported with its reason
    input_series:
      - { series: 'p2p_standby_copy_stale{node="v1"}', values: 1x10 0x10 }
      - { series: 'p2p_standby_copy_error_info{node="v1",error="it is damaged"}', values: 1x10 }
    alert_rule_test:
      - { eval_time: 4m, alertname: StandbyCopyStale, exp_alerts: [] }
      - eval_time: 5m
        alertname: StandbyCopyStale
        exp_alerts:
          - exp_labels: { node: v1, severity: warning, scope: node }
            exp_annotations:
              summary: the standby has no fresh copy of the leader's data
              description: it is damaged
              runbook_url: https://example.com/r#standbycopystale
      - { eval_time: 12m, alertname: StandbyCopyStale, exp_alerts: [] }

  - name: a result that waits through a restart of the leader is not reported; a refused one is
    input_series:
      - { series: 'p2p_results_kept{node="v1",state="waiting"}', values: 1x10 0x10 }
      - { series: 'p2p_results_kept{node="v2",state="refused"}', values: 1x20 }
    alert_rule_test:
      - { eval_time: 10m, alertname: ResultNotDelivered, exp_alerts: [] }
      - eval_time: 15m
        alertname: ResultNotDelivered
        exp_alerts:
          - exp_labels: { node: v2, state: refused, severity: warning, scope: node }
            exp_annotations:
              summary: "trained models that the leader has refused: 1"
              runbook_url: https://example.com/r#resultnotdelivered
