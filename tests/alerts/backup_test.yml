rule_files: [../../deploy/monitoring/alerts.yml]
evaluation_interval: 1h
tests:
  - name: backups are overdue if they stop, never succeed, or are dated in the future, but not if they are off
    interval: 1h
    input_series:
      - {series: 'rollcall_backup_interval_seconds{instance="off"}', values: '0x30'}
      - {series: 'rollcall_backup_last_success_timestamp_seconds{instance="off"}', values: '0x30'}
      - {series: 'rollcall_backup_interval_seconds{instance="a"}', values: '7200x30'}
      - {series: 'rollcall_backup_last_success_timestamp_seconds{instance="a"}', values: '0x9 36000x9 72000 999999x9'}
    alert_rule_test:
      - eval_time: 9h
        alertname: RollcallBackupOverdue
        exp_alerts: &overdue
          - exp_labels: {instance: a, severity: ticket}
            exp_annotations:
              summary: "a: no scheduled backup has succeeded within its interval"
              description: "A restore would lose more writes than planned. Read journalctl -u rollcall-backup."
              action: "Correct what the journal names, and start that unit. Check its [timer](docs/operate/backup.md#schedule-backups) and the clock."
      - {eval_time: 13h, alertname: RollcallBackupOverdue, exp_alerts: []}
      - {eval_time: 14h, alertname: RollcallBackupOverdue, exp_alerts: *overdue}
      - {eval_time: 20h, alertname: RollcallBackupOverdue, exp_alerts: []}
      - {eval_time: 22h, alertname: RollcallBackupOverdue, exp_alerts: *overdue}
  - name: backups that wait for their copy are reported, unless backups are off
    interval: 1h
    input_series:
      - {series: 'rollcall_backup_interval_seconds{instance="off"}', values: '0x3'}
      - {series: 'rollcall_backup_uncopied_timestamp_seconds{instance="off"}', values: '1x3'}
      - {series: 'rollcall_backup_interval_seconds{instance="a"}', values: '300x3'}
      - {series: 'rollcall_backup_uncopied_timestamp_seconds{instance="a"}', values: '0 3000 3000 0'}
    alert_rule_test:
      - {eval_time: 1h, alertname: RollcallBackupNotCopied, exp_alerts: []}
      - eval_time: 2h
        alertname: RollcallBackupNotCopied
        exp_alerts:
          - exp_labels: {instance: a, severity: ticket}
            exp_annotations:
              summary: "a: backups have waited half an hour for their copy"
              description: "They would be lost with this site. Read journalctl -u rollcall-backup-copy, or the container's log."
              action: "Correct the [copy command](docs/operate/backup.md#copy-backups-to-another-site) or its destination. The next run tries again."
      - {eval_time: 3h, alertname: RollcallBackupNotCopied, exp_alerts: []}
  - name: a lone host whose backups would be lost with its data is reported
    interval: 1h
    input_series:
      - {series: 'rollcall_backups_off{instance="a"}', values: '1 1 0'}
      - {series: 'rollcall_backups_off{instance="member"}', values: '0x2'}
    alert_rule_test:
      - eval_time: 1h
        alertname: RollcallBackupsOnOneDisk
        exp_alerts:
          - exp_labels: {instance: a, severity: ticket}
            exp_annotations:
              summary: "a: the only host has no backups outside the disk of its data"
              description: "If that disk is lost, so are all directories."
              action: "[Copy the backups](docs/operate/backup.md#copy-backups-to-another-site), or set `ROLLCALL_BACKUP_DIR` to another disk."
      - {eval_time: 2h, alertname: RollcallBackupsOnOneDisk, exp_alerts: []}
