rule_files: [../../deploy/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - name: a standby that lacks one old write is reported, but neither writes in flight nor a voter
    interval: 1m
    input_series:
      - {series: 'rollcall_raft_commit_index{job="quiet",instance="1"}', values: '7x4 8x15'}
      - {series: 'rollcall_raft_learner{job="quiet",instance="2"}', values: '0x20'}
      - {series: 'rollcall_raft_durable_index{job="quiet",instance="2"}', values: '7x20'}
      - {series: 'rollcall_raft_learner{job="quiet",instance="4"}', values: '1x20'}
      - {series: 'rollcall_raft_durable_index{job="quiet",instance="4"}', values: '7x10 8x9'}
      - {series: 'rollcall_raft_commit_index{job="busy",instance="1"}', values: '5000+60000x20'}
      - {series: 'rollcall_raft_learner{job="busy",instance="4"}', values: '1x20'}
      - {series: 'rollcall_raft_durable_index{job="busy",instance="4"}', values: '0+60000x20'}
    alert_rule_test:
      - {eval_time: 7m, alertname: RollcallStandbyLags, exp_alerts: []}
      - eval_time: 8m
        alertname: RollcallStandbyLags
        exp_alerts:
          - exp_labels: {job: quiet, instance: "4", severity: ticket}
            exp_annotations:
              summary: "4: the standby is more than a minute behind"
              description: "If the voters are lost now, so are the writes that it lacks."
              action: "Check the disk of the [standby](docs/operate/backup.md#keep-a-standby-in-another-site), and the link between the sites. It catches up by itself."
      - {eval_time: 11m, alertname: RollcallStandbyLags, exp_alerts: []}
