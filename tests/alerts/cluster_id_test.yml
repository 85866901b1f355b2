rule_files: [../../deploy/monitoring/alerts.yml]
tests:
  - name: a host that comes back empty is named, but not one that restarts, or a second cluster
    interval: 1m
    input_series:
      - {series: 'rollcall_cluster_info{job="emptied",instance="a",cluster_id="1"}', values: '1x5 stale'}
      - {series: 'rollcall_cluster_info{job="emptied",instance="a",cluster_id="2"}', values: '_x60 1x1500'}
      - {series: 'rollcall_cluster_info{job="restarts",instance="b",cluster_id="3"}', values: '1x5 stale _x20 1x60'}
      - {series: 'rollcall_cluster_info{job="restarts",instance="c",cluster_id="3"}', values: '1x90'}
    alert_rule_test:
      - {eval_time: 59m, alertname: RollcallClusterIdChanged}
      - eval_time: 61m
        alertname: RollcallClusterIdChanged
        exp_alerts:
          - exp_labels: {job: emptied, severity: page}
            exp_annotations:
              summary: "emptied: the cluster's id has changed"
              description: "Hosts that lose their volumes found a new, empty cluster. It is ready, but refuses every provider."
              action: "Mount the old volumes, or [restore](docs/operate/restore.md) a backup with the old id in its name. After a restore,
                silence this alert for a day."
      - {eval_time: 25h, alertname: RollcallClusterIdChanged}
  - name: a monitor that gets 503 from /doctor is no failing client
    interval: 1m
    input_series:
      - {series: 'rollcall_http_requests_total{job="a",route="/doctor",status="503"}', values: '0+60x10'}
    alert_rule_test:
      - {eval_time: 10m, alertname: RollcallErrors}
