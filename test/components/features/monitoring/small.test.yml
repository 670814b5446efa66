# promtool's tests for a fleet with two voters, whose leader is h1.
rule_files: [small.yml]
evaluation_interval: 15s
tests:
  - name: the leader is lost, and then its whole provider
    interval: 15s
    input_series:
      - { series: 'p2p_forwarder_ready{node="h2"}', values: 1x40 }
      - { series: 'up{job="node",node="h1",provider="aws"}', values: 1 0x39 }
      - { series: 'up{job="node",node="a2",provider="aws"}', values: 1x20 0x19 }
      - { series: 'up{job="node",node="a3",provider="aws"}', values: 1x20 0x19 }
      - { series: 'up{job="node",node="h2",provider="hetzner"}', values: 1x40 }
      - { series: 'up{job="node",node="v1",provider="vast"}', values: 1x40 }
      - { series: 'p2p_daemon_is_leader{node="h2",role="voter"}', values: 0x40 }
    alert_rule_test:
      - alertname: NodeDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, scope: node, job: node, node: h1, provider: aws }
            exp_annotations:
              summary: no monitor reaches the host, which is the leader
              runbook_url: https://example.com/r#nodedown
      - alertname: NoLeader
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: no daemon leads; the leader should be h1
              runbook_url: https://example.com/r#noleader
      - alertname: ProviderDown
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: critical, provider: aws }
            exp_annotations:
              summary: none of its 3 hosts answers, and one of them is the leader h1
              runbook_url: https://example.com/r#providerdown

  - name: a host with two paths needs both voters, which no repair can change
    interval: 15s
    input_series:
      - { series: 'p2p_failures_to_cut_off{node="v1"}', values: 1x40 }
      - { series: 'p2p_path_up{node="v1",path="tailscale"}', values: 1x40 }
      - { series: 'p2p_path_up{node="v1",path="cloudflare"}', values: 1x40 }
    alert_rule_test:
      - { alertname: OneFailureFromCutOff, eval_time: 9m, exp_alerts: [] }
