# Targets that come and go, as in Kubernetes.
rule_files: [../../deploy/monitoring/alerts.yml]
evaluation_interval: 1h
tests:
  - name: a cluster without targets is named, also beside a healthy one, but a replaced pod is not
    interval: 1h
    input_series:
      - {series: 'up{namespace="a",job="rollcall",instance="1"}', values: '1 stale'}
      - {series: 'up{namespace="b",job="rollcall",instance="2"}', values: '1 stale'}
      - {series: 'up{namespace="b",job="rollcall",instance="3"}', values: '_ 1 1'}
    alert_rule_test:
      - eval_time: 2h
        alertname: RollcallGone
        exp_alerts:
          - exp_labels: {namespace: a, job: rollcall, severity: page}
            exp_annotations: &gone
              summary: "rollcall: Prometheus finds no host"
              description: "All pods are gone or pending, or the scrape configuration no longer selects them."
              action: "Run `kubectl describe pods`, and check the [scrape configuration](docs/operate/kubernetes.md#monitoring). After removing a cluster, silence this alert for a day."
      - eval_time: 30h
        alertname: RollcallGone
        exp_alerts: [{exp_labels: {severity: page}, exp_annotations: *gone}]

  - name: a job of another name is not missed
    interval: 1h
    input_series:
      - {series: 'rollcall_node_up{job="directory"}', values: '1x2'}
    alert_rule_test:
      - {eval_time: 2h, alertname: RollcallGone, exp_alerts: []}

  - name: a healthy namespace does not hide the backlog of another
    interval: 1h
    input_series:
      - {series: 'rollcall_webhook_oldest_waiting_seconds{namespace="a",job="rollcall"}', values: '3600x1'}
      - {series: 'rollcall_webhook_oldest_waiting_seconds{namespace="b",job="rollcall"}', values: '0x1'}
    alert_rule_test:
      - eval_time: 1h
        alertname: RollcallWebhooksLate
        exp_alerts:
          - exp_labels: {namespace: a, job: rollcall, severity: ticket}
            exp_annotations:
              summary: "rollcall: an event has waited 1h 0m 0s for delivery"
              description: "A receiver fails, an endpoint is paused, or the leader's sender is down. GET /webhooks tells which."
              action: "Read `paused` and `failing` of the [endpoints](docs/guides/webhooks.md). If neither is set, run `systemctl status rollcall-sender` at the leader."

  - name: backups that were switched off are reported, but not those that never were on
    interval: 1h
    input_series:
      - {series: 'rollcall_backup_interval_seconds{job="lost",instance="1"}', values: '86400 stale'}
      - {series: 'rollcall_backup_interval_seconds{job="lost",instance="2"}', values: '_ 0 0'}
      - {series: 'rollcall_backup_interval_seconds{job="never"}', values: '0x2'}
      - {series: 'rollcall_backup_interval_seconds{job="on",instance="1"}', values: '86400x2'}
      - {series: 'rollcall_backup_interval_seconds{job="on",instance="2"}', values: '86400 0 0'}
    alert_rule_test:
      - eval_time: 2h
        alertname: RollcallBackupsOff
        exp_alerts:
          - exp_labels: {job: lost, severity: ticket}
            exp_annotations:
              summary: "lost: no host takes scheduled backups any more"
              description: "A restore or an upgrade has lost the setting, or the hosts that have it are gone."
              action: "Set `ROLLCALL_BACKUP_DIR` again, or the chart's `backup`."
