# promtool's tests of the rules for a fleet whose leader, the voter studio, is self-managed. It fails after ten minutes.
rule_files: [members.yml]
evaluation_interval: 15s
tests:
  - interval: 15s
    input_series:
      - { series: 'up{job="node",node="h1",provider="aws",role="voter"}', values: 1x80 }
      - { series: 'up{job="node",node="h2",provider="aws",role="voter"}', values: 1x80 }
      - { series: 'p2p_forwarder_ready{node="h2"}', values: 1x80 }
      - { series: 'p2p_daemon_answers{node="h1",role="voter"}', values: 1x80 }
      - { series: 'p2p_daemon_answers{node="h2",role="voter"}', values: 1x80 }
      - { series: 'p2p_daemon_is_leader{node="h1",role="voter"}', values: 0x80 }
      - { series: 'p2p_daemon_knows_leader{node="h1"}', values: 1x80 }
      - { series: 'p2p_member_up{node="h1",member="studio",role="voter"}', values: 1x40 0x39 }
      - { series: 'p2p_member_up{node="h2",member="studio",role="voter"}', values: 0x80 }
      - { series: 'p2p_member_leads{node="h1",member="studio",role="voter"}', values: 1x40 0x39 }
      - series: 'p2p_member_disk_used_percent{node="h1",member="studio",role="voter"}'
        values: 86x40
      - series: 'p2p_member_key_expiry_timestamp_seconds{node="h1",member="studio",role="voter"}'
        values: 259200x80
      - series: 'p2p_member_key_expiry_timestamp_seconds{node="h2",member="studio",role="voter"}'
        values: 259200x80
      # A worker's word does not count.
      - { series: 'p2p_member_up{node="v1",member="studio",role="worker"}', values: 1x80 }
    promql_expr_test:
      - expr: count by (node) (ALERTS{alertstate="firing",alertname="SecretExpires"})
        eval_time: 19m
        exp_samples: [{ labels: '{node="studio"}', value: 1 }]
      - expr: count by (node) (ALERTS{alertstate="firing",alertname="DiskNearlyFull"})
        eval_time: 9m
        exp_samples: [{ labels: '{node="studio"}', value: 1 }]
      - expr: &firing count by (alertname, node) (ALERTS{alertstate="firing",alertname=~"NodeDown|.*Leader.*|Quorum.*"})
        eval_time: 9m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="NodeDown",node="studio"}', value: 1 }
          - { labels: '{alertname="NoLeader"}', value: 1 }
          - { labels: '{alertname="QuorumMarginZero"}', value: 1 }
  # studio is a Mac. It has no exporter for ten minutes, then gets one, and is switched off after thirty.
  - interval: 1m
    input_series:
      - { series: 'up{job="node",node="h1",provider="aws",role="voter"}', values: 1x40 }
      - { series: 'up{job="node",node="h2",provider="aws",role="voter"}', values: 1x40 }
      - {
          series: 'up{job="node",node="studio",provider="local",role="voter"}',
          values: 0x10 1x19 0x9,
        }
      - { series: 'p2p_forwarder_ready{node="h2"}', values: 1x40 }
      - { series: 'p2p_member_up{node="h1",member="studio",role="voter"}', values: 1x30 0x9 }
      - { series: 'p2p_member_leads{node="h1",member="studio",role="voter"}', values: 1x30 0x9 }
      - series: 'p2p_member_disk_used_percent{node="h1",member="studio",role="voter"}'
        values: _x11 99x19 stale
      - { series: 'p2p_exporter_up{job="node",node="studio"}', values: &on _x11 1x19 stale }
      - { series: 'p2p_daemon_is_leader{job="node",node="studio",role="voter"}', values: *on }
      - { series: 'p2p_disk_problem{node="studio",cause="unmounted"}', values: *on }
      - { series: 'p2p_disk_free_bytes{node="studio",path="/"}', values: *on }
      - { series: 'p2p_disk_size_bytes{node="studio",path="/"}', values: _x11 100x19 stale }
    promql_expr_test:
      - expr: &ofMac count by (alertname) (ALERTS{alertstate="firing",node="studio"} or ALERTS{alertname="SeveralLeaders"})
        eval_time: 9m
        exp_samples: [{ labels: '{alertname="ExporterDown"}', value: 1 }]
      - expr: *ofMac
        eval_time: 29m
        exp_samples:
          - { labels: '{alertname="StorageFails"}', value: 1 }
          - { labels: '{alertname="DiskNearlyFull"}', value: 1 }
      - expr: count(ALERTS{alertstate="firing",alertname="NodeDown"})
        eval_time: 39m
        exp_samples: [{ labels: "{}", value: 1 }]
