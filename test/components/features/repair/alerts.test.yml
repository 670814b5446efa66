# For promtool, with p2p:repair.silentMinutes: 10.
rule_files: [repair.yml]
evaluation_interval: 1m
tests:
  - name: the passes stop; one monitor has missed some before
    interval: 1m
    input_series:
      - { series: 'p2p_repair_age_seconds{node="h1"}', values: "0+60x20" }
      - { series: 'p2p_repair_age_seconds{node="h2"}', values: "3000+60x20" }
    alert_rule_test:
      - { eval_time: 10m, alertname: RepairStopped, exp_alerts: [] }
      - eval_time: 11m
        alertname: RepairStopped
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: fleet repair last ran 11m 0s ago
              runbook_url: https://example.com/r#repairstopped
  - name: no pass ever runs
    interval: 1m
    input_series: []
    alert_rule_test:
      - { eval_time: 9m, alertname: RepairStopped, exp_alerts: [] }
      - eval_time: 11m
        alertname: RepairStopped
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: p2p:repair is on, but no pass of fleet repair has reached a monitor
              runbook_url: https://example.com/r#repairstopped
