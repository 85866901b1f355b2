# Alerts for Prometheus. The annotation `action` says what to do; its links are below /usr/share/doc/rollcall.
# `make reference` writes docs/reference/alerts.md from this file.
# Severity: "page" wakes somebody, "ticket" can wait until morning. The job is
# the one that scrapes /metrics of every host; use one job per cluster. In Kubernetes,
# the label `namespace` keeps jobs of one name apart.
groups:
  - name: rollcall
    rules:
      # --- service ------------------------------------------------------------------------------
      - alert: RollcallNoLeader
        expr: max by (namespace, job) (rollcall_raft_leader_id) == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }}: no node knows a leader"
          description: "There is no connected majority of nodes. Writes and linearizable reads wait, then fail."
          action: "Nothing is lost. Start the nodes that are down, check the network, or
            [recover](docs/operate/repair.md#a-majority-is-lost-for-good)."
      # Service discovery drops a pod without an address, so `up` is then missing, and not 0. The first
      # half names a cluster for a day, also beside healthy ones; the second lasts.
      - alert: RollcallGone
        expr: |
          (group by (namespace, job) (last_over_time(up{job=~".*rollcall.*"}[1d]))
            unless on (namespace, job) up)
          or on () (absent(up{job=~".*rollcall.*"}) and absent(rollcall_node_up))
        for: 2m
        labels: {severity: page}
        annotations:
          summary: '{{ or $labels.job "rollcall" }}: Prometheus finds no host'
          description: "All pods are gone or pending, or the scrape configuration no longer selects them."
          action: "Run `kubectl describe pods`, and check the [scrape configuration](docs/operate/kubernetes.md#monitoring). After
            removing a cluster, silence this alert for a day."
      - alert: RollcallMajorityEmpty
        expr: max by (namespace, job) (rollcall_raft_majority_empty) == 1
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }}: a majority of the voters came back empty"
          description: "Acknowledged writes may be lost, so nothing is executed. Bring the disks back, or recover from a node that has its data."
          action: "Follow [A majority came back empty](docs/operate/repair.md#a-majority-came-back-empty)."
      - alert: RollcallClusterIdChanged
        expr: count by (namespace, job) (group by (namespace, job, cluster_id) (last_over_time(rollcall_cluster_info[1d]))) > 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }}: the cluster's id has changed"
          description: "Hosts that lose their volumes found a new, empty cluster. It is ready, but refuses every provider."
          action: "Mount the old volumes, or [restore](docs/operate/restore.md) a backup with the old id in its name. After a restore,
            silence this alert for a day."
      - alert: RollcallErrors
        expr: |
          sum by (namespace, job) (rate(rollcall_http_requests_total{route!~"/readyz|/doctor",status=~"5.."}[5m]))
            / sum by (namespace, job) (rate(rollcall_http_requests_total{route!~"/readyz|/doctor"}[5m])) > 0.01
          and sum by (namespace, job) (increase(rollcall_http_requests_total{route!~"/readyz|/doctor",status=~"5.."}[5m])) > 10
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }}: {{ $value | humanizePercentage }} of requests fail"
          description: "A request answered 503 was certainly not executed; one answered 504 may have been."
          action: "Handle other alerts first, and read `/readyz?verbose`. If all errors are 504, a majority is slow or out of reach, or a
            [large write](docs/reference/limits.md#work) outlasts its deadline."
      - alert: RollcallNoFailureTolerated
        expr: max by (namespace, job) (rollcall_failures_tolerated) == 0 and max by (namespace, job) (rollcall_raft_voters) > 2
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.job }}: the next failure stops all writes"
          description: "Only a bare majority of the voting nodes is alive and up to date."
          action: "Bring back the host that `rollcallctl member list` shows, or
            [replace it](docs/operate/repair.md#replace-a-dead-host)."
      - alert: RollcallHostDown
        # A job of another name needs another pattern.
        expr: up{job=~".*rollcall.*"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: does not answer /metrics"
          description: "The host, its nginx or all of its workers are down."
          action: "Run `systemctl status 'rollcall*'` on that host."
      - alert: RollcallNodeDown
        expr: rollcall_node_up == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the workers run, but their node does not"
          description: "Requests at this host are refused, and the cluster has one node less."
          action: "Read the node's last log lines and its [exit code](docs/operate/install.md#exit-codes). The other hosts keep
            serving."
      - alert: RollcallNotReady
        expr: rollcall_ready == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the node runs, but is not ready"
          description: "It knows no leader, or has not caught up with it."
          action: "Read `/readyz?verbose`. If `caught-up` fails and does not name the disk, wait while `rollcall_raft_applied_index` grows.
            If `leader` fails, check this host's network."
      - alert: RollcallQueueGrows
        expr: rollcall_waiting_writes > on (namespace, job, instance) 200 * rollcall_workers
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} writes wait"
          description: "A worker that waits for 256 answers refuses further requests with 503."
          action: "Writes arrive faster than they commit. Look at the commit rate, and refuse some writes at the edge."
      - alert: RollcallCommitsSlow
        expr: |
          histogram_quantile(0.99,
            sum by (namespace, job, instance, le) (rate(rollcall_commit_duration_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: one write in a hundred takes over {{ $value | humanizeDuration }}"
          description: "Look at RollcallDiskSlow and RollcallPeerUnreachable first."
          action: "Check the disks and the network: a majority of the nodes is slow."
      - alert: RollcallWebhooksLate
        # Every node reports the same backlog, but one that is cut off keeps reporting an old one.
        expr: min by (namespace, job) (rollcall_webhook_oldest_waiting_seconds) > 900
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: an event has waited {{ $value | humanizeDuration }} for delivery"
          description: "A receiver fails, an endpoint is paused, or the leader's sender is down. GET /webhooks tells which."
          action: "Read `paused` and `failing` of the [endpoints](docs/guides/webhooks.md). If neither is set, run
            `systemctl status rollcall-sender` at the leader."
      - alert: RollcallSenderDown
        expr: rollcall_sender_up == 0 and (rollcall_webhooks > 0 or rollcall_domains_queued > 0)
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the sender of webhooks hangs or is down"
          description: "This host cannot deliver webhooks or verify domains, so it hands over whenever it leads."
          action: "Read `journalctl -u rollcall-sender` on that host, and restart that unit."
      - alert: RollcallWebhookEventsLost
        expr: time() - max by (namespace, job) (rollcall_webhook_last_loss_timestamp_seconds > 0) < 3600
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: events have expired before their delivery"
          description: "The receiver gets events.lost. Without sync, it must copy that directory again."
          action: "To [keep events](docs/reference/events.md#how-long-events-are-kept) until their delivery, raise `batch`, the quota or
            `history_days`. Delete unused endpoints."
      - alert: RollcallSyncFailing
        expr: min by (namespace, job) (rollcall_webhook_failing_syncs) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: a sync keeps failing"
          description: "The receiver's copy is incomplete. GET /webhooks shows its answer in `failing`."
          action: "Repair the receiver of the [endpoint](docs/guides/webhooks.md)."
      - alert: RollcallWorkersDie
        expr: delta((rollcall_worker_starts_total - rollcall_workers)[15m:30s]) > 3
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanize }} workers were restarted"
          description: "The workers died. nginx sent their requests to other workers."
          action: "This is a bug. Keep the `worker-died` lines of the workers' log, and the access log."
      - alert: RollcallDescriptorsRunOut
        expr: process_open_fds / process_max_fds > 0.8 and on (namespace, job, instance) rollcall_node_up
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanizePercentage }} of the node's descriptors are open"
          description: "When none are left, it can open neither segments nor connections."
          action: "Check the connections of workers and peers, or raise `LimitNOFILE`."

      # --- between nodes ------------------------------------------------------------------------
      - alert: RollcallPeerUnreachable
        expr: rollcall_peer_reachable == 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: cannot reach node {{ $labels.peer }}"
          description: "Node {{ $labels.peer }} is down, or the network between the two nodes is."
          action: "Handle that node's own alerts. If it has none, read `peer_down`, and check the firewall in both directions."
      - alert: RollcallPeerBreaksRules
        expr: increase(rollcall_peer_refused_frames_total[15m]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: a peer sends invalid messages"
          description: "The node refused the message. Another program uses that peer's name, or the peer's program or memory is broken."
          action: "`peer_refused` names the peer. Check with `ss -tnp` at both ends that the connection comes from it. If another program
            uses its name, block that. If it is the peer, stop it, check its memory and version, and start it again. If its term is far
            below all others, its disk is an old copy: replace the node."
      - alert: RollcallPeerLags
        expr: min_over_time(rollcall_peer_lag_entries[5m]) > 1000
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: node {{ $labels.peer }} is {{ $value }} entries behind"
          description: "Its disk or network cannot keep up. If another node stops, commits wait for this one."
          action: "Check its disk, processor and network. It catches up by itself."
      # A count of entries would miss the few writes of a quiet cluster, and report those in flight in a busy one.
      - alert: RollcallStandbyLags
        expr: |
          (rollcall_raft_durable_index and rollcall_raft_learner == 1)
            < on (namespace, job) group_left max by (namespace, job) (rollcall_raft_commit_index offset 1m)
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the standby is more than a minute behind"
          description: "If the voters are lost now, so are the writes that it lacks."
          action: "Check the disk of the [standby](docs/operate/backup.md#keep-a-standby-in-another-site), and the link between the sites. It catches up by itself."
      - alert: RollcallLeaderChangesOften
        expr: increase(rollcall_raft_leader_changes_total[15m]) > 4
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanize }} leaders in a quarter of an hour"
          description: "Each change delays requests by some tens of milliseconds."
          action: "Read `reason` in `leader_elected`. If it is `lost`, check the leader's machine, and raise
            `ROLLCALL_ELECTION_MS` for distant hosts."
      - alert: RollcallNodesDiffer
        expr: rollcall_diverged_total > 0 or rollcall_state_diverged_total > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: two nodes have different data"
          description: "Their logs or states differ. Acknowledged writes may exist on only one of them."
          action: "Restart no node, and follow [Nodes that differ](docs/operate/repair.md#nodes-that-differ)."

      # --- disk and snapshots -------------------------------------------------------------------
      - alert: RollcallWriteRefusedDiskFull
        expr: rollcall_wal_full == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the disk of the log is full"
          description: "The node hands over, and becomes unready once it falls behind. Writes stop if no majority has room."
          action: "Free space outside `wal/`. The node resumes by itself."
      - alert: RollcallDiskNearlyFull
        expr: rollcall_disk_free_bytes / rollcall_disk_size_bytes < 0.1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanizePercentage }} of the disk of the log is free"
          description: "When the disk is full, this node can store no more writes."
          action: "Find what fills it with `du -x /var/lib/rollcall /var/log/rollcall`."
      # A flush that never ends is missing from the histogram of RollcallDiskSlow.
      - alert: RollcallDiskStalls
        expr: rollcall_wal_stalled == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: the disk of the log hangs, or takes seconds for a flush"
          description: "The node leaves leadership to others. If another host fails, writes wait for this disk."
          action: "Check `dmesg` and `smartctl`, and [replace the disk](docs/operate/repair.md#replace-a-dead-disk) if it is dying."
      - alert: RollcallDiskSlow
        expr: |
          histogram_quantile(0.99,
            sum by (namespace, job, instance, le) (rate(rollcall_wal_fsync_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: one fdatasync in a hundred takes over {{ $value | humanizeDuration }}"
          description: "The disk of the log is slow, or something else writes to it."
          action: "Check with `dmesg` and `smartctl` whether the disk is dying. Make another node lead with `rollcallctl lead`."
      - alert: RollcallDiskRots
        expr: increase(rollcall_wal_damage_total[1d]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value | humanize }} damaged places in the log today"
          description: "They are repaired, but the disk may be failing."
          action: "Read `log_damaged`. If it recurs, [replace the disk](docs/operate/repair.md#replace-a-dead-disk)."
      - alert: RollcallLogDamaged
        expr: rollcall_wal_damaged_entries > 0
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} damaged entries of the log are not repaired"
          description: "The node should have fetched them from other nodes within seconds."
          action: "Check that the other nodes are reachable. On a single node, [back up](docs/operate/backup.md) at once."
      - alert: RollcallDiskRolledBack
        expr: increase(rollcall_rolled_back_total[1h]) > 0
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: saw a node whose disk was restored from an earlier copy"
          description: "It lost entries that it had acknowledged. It gets them again if the other nodes still have them."
          action: "Find out who [put the copy back](docs/operate/repair.md#never-bring-a-node-back-from-a-copy). The node catches up by
            itself."
      - alert: RollcallLogGrows
        expr: rollcall_wal_size_bytes > 2e9
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the log has {{ $value | humanize1024 }}B"
          description: "Snapshots shorten the log, except while a node catches up. They fail, or are too rare."
          action: "Check `rollcall_snapshot_failures_total`, or lower `ROLLCALL_SNAPSHOT_ENTRIES`."
      - alert: RollcallRedisDown
        expr: rollcall_redis_up == 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: Redis is down"
          description: "No snapshots are saved, so the log grows; service goes on."
          action: "Run `systemctl status rollcall-redis`."
      - alert: RollcallSnapshotsNotDurable
        expr: rollcall_snapshot_state{state="not-durable"} == 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: Redis does not keep snapshots"
          description: "So the log cannot be shortened and grows; service goes on."
          action: "Correct the [setting of Redis](docs/operate/install.md#use-another-redis) that `snapshot_failed` names."
      - alert: RollcallErasureOverdue
        expr: rollcall_erasure_overdue_seconds > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: files still hold what was erased"
          description: "The log or the files of Redis were not renewed within ROLLCALL_ERASE_S."
          action: "Find the [cause](docs/operate/secure.md#check-that-the-files-are-renewed)."
      - alert: RollcallBackupsOff
        expr: |
          max by (namespace, job) (rollcall_backup_interval_seconds) == 0
          and max by (namespace, job) (max_over_time(rollcall_backup_interval_seconds[7d])) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: no host takes scheduled backups any more"
          description: "A restore or an upgrade has lost the setting, or the hosts that have it are gone."
          action: "Set `ROLLCALL_BACKUP_DIR` again, or the chart's `backup`."
      - alert: RollcallBackupsOnOneDisk
        expr: rollcall_backups_off == 1
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the only host has no backups outside the disk of its data"
          description: "If that disk is lost, so are all directories."
          action: "[Copy the backups](docs/operate/backup.md#copy-backups-to-another-site), or set `ROLLCALL_BACKUP_DIR` to another disk."
      # The timestamp is 0 until the first success. The 600 s cover the timer's period.
      - alert: RollcallBackupOverdue
        expr: abs(time() - rollcall_backup_last_success_timestamp_seconds) > (rollcall_backup_interval_seconds > 0) + 600
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: no scheduled backup has succeeded within its interval"
          description: "A restore would lose more writes than planned. Read journalctl -u rollcall-backup."
          action: "Correct what the journal names, and start that unit. Check its [timer](docs/operate/backup.md#schedule-backups) and
            the clock."
      - alert: RollcallBackupNotCopied
        expr: abs(time() - (rollcall_backup_uncopied_timestamp_seconds > 0)) > 1800 and rollcall_backup_interval_seconds > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: backups have waited half an hour for their copy"
          description: "They would be lost with this site. Read journalctl -u rollcall-backup-copy, or the container's log."
          action: "Correct the [copy command](docs/operate/backup.md#copy-backups-to-another-site) or its destination. The next run tries again."
      - alert: RollcallStateGone
        expr: rollcall_snapshot_state{state="gone-everywhere"} == 1
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: no node holds the users any more"
          description: "The Redis data of all nodes was lost. Bring one back from a copy, or restore a backup."
          action: "Follow [Redis data is lost](docs/operate/repair.md#redis-data-is-lost)."

      # --- access -------------------------------------------------------------------------------
      - alert: RollcallTokensRefused
        expr: rollcall_tokens_refused == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the new token file is invalid"
          description: "The old tokens stay valid, including those that were to be revoked."
          action: "Correct the line that `tokens-refused` names, and reload."
      - alert: RollcallTokensExpire
        expr: min by (namespace, job) (rollcall_tokens_expiring) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} tokens in use expire within 14 days"
          description: "Their providers and applications will get 401. Rotate them, and revoke the old ones."
          action: "Find them in `GET /tokens`, and [rotate them](docs/reference/api.md#tokens)."
      - alert: RollcallMassRemoval
        expr: quantile by (namespace, job) (0.5, rollcall_mass_removals) > 0
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} directories lost over a fifth of their active users"
          description: "Their people may be locked out. Find mass_removal in GET /directories, and ask the customer."
          action: "[Find who was removed](docs/reference/warnings.md#mass-removal) within that hour. Dismiss the warning when the customer
            has answered."
      - alert: RollcallDirectoryWarning
        expr: quantile by (namespace, job, kind) (0.5, rollcall_directory_warnings{kind!="mass_removal"}) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} directories have the warning {{ $labels.kind }}"
          description: "Find them with GET /directories?warnings=true. The console says what to do."
          action: "Follow [Warnings](docs/reference/warnings.md)."
      - alert: RollcallFurtherDirectoryWarning
        # The count is a label, so that each rise is a new alert.
        expr: >-
          quantile by (namespace, job, kind) (0.5, rollcall_directory_warnings) > 1
          and quantile by (namespace, job, kind) (0.5, rollcall_directory_warnings - min_over_time(rollcall_directory_warnings[15m])) > 0
        for: 5m
        labels: {severity: ticket, directories: "{{ $value }}"}
        annotations:
          summary: "{{ $labels.job }}: the warning {{ $labels.kind }} has spread to {{ $value }} directories"
          description: "Another customer needs attention. This alert ends by itself within 15 minutes."
          action: "Find the latest `since` in `GET /directories?warnings=true`, and follow [Warnings](docs/reference/warnings.md)."
      - alert: RollcallManyUnauthorized
        expr: sum by (namespace, job) (increase(rollcall_http_requests_total{status="401"}[5m])) > 100
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.job }}: {{ $value | humanize }} requests without a valid token in five minutes"
          description: "Somebody uses a revoked token, or tries to guess one."
          action: "Count the clients with `jq -r 'select(.status == 401).client' /var/log/rollcall/access.log | sort | uniq -c`. One address
            is usually a program with a revoked or mistyped token. Many addresses may be trying tokens. These cannot be guessed, but you can
            block the addresses."
      - alert: RollcallPeerCertificateExpires
        expr: rollcall_peer_tls_expiry_timestamp_seconds - time() < 21 * 86400
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: its certificate for other nodes expires in {{ $value | humanizeDuration }}"
          description: "After that, no other node connects to it."
          action: "[Renew it](docs/operate/secure.md#renew-the-hosts-certificates), and check the other hosts."
      - alert: RollcallPeerCertificateExpiresSoon
        expr: rollcall_peer_tls_expiry_timestamp_seconds - time() < 7 * 86400
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }}: its certificate for other nodes expires in {{ $value | humanizeDuration }}"
          description: "Certificates created on the same day expire together; then the cluster has no majority."
          action: "[Renew it](docs/operate/secure.md#renew-the-hosts-certificates) now, and check the other hosts."
      - alert: RollcallPeerCertificateRefused
        expr: rollcall_peer_tls_refused == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }}: the new certificate for other nodes is invalid"
          description: "The node uses the old one until it expires."
          action: "Correct the file that `tls-refused` names, and reload."
