# Cases for "promtool test rules". Each alert fires in its first case, and not in the cases after it.
# Samples are a minute apart, and time starts at 0.
rule_files: [alerts.yaml]
tests:

  - interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="db",instance="a"}', values: 81x15}
      - {series: 'etcd_server_quota_backend_bytes{job="db",instance="a"}', values: 100x15}
    alert_rule_test:
      - alertname: CeteraQuotaAlmostFull
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a}
            exp_annotations:
              summary: The backend of a uses 81% of its quota.
              runbook_url: docs/operations.md#reclaiming-disk-space
  - interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="db",instance="a"}', values: 79x15}
      - {series: 'etcd_server_quota_backend_bytes{job="db",instance="a"}', values: 100x15}
    alert_rule_test: [{alertname: CeteraQuotaAlmostFull, eval_time: 15m, exp_alerts: []}]
  - interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="db",instance="a"}', values: 81x15}
      - {series: 'etcd_server_quota_backend_bytes{job="db",instance="a"}', values: -1x15}
    alert_rule_test: [{alertname: CeteraQuotaAlmostFull, eval_time: 15m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="db",instance="a"}', values: 0+1x250}
      - {series: 'etcd_server_quota_backend_bytes{job="db",instance="a"}', values: 3000x250}
    alert_rule_test:
      - alertname: CeteraQuotaFullSoon
        eval_time: 250m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a}
            exp_annotations:
              summary: The backend of a reaches its quota in 1.9 days.
              runbook_url: docs/operations.md#compaction
  - interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="db",instance="a"}', values: 0+1x250}
      - {series: 'etcd_server_quota_backend_bytes{job="db",instance="a"}', values: 6000x250}
    alert_rule_test: [{alertname: CeteraQuotaFullSoon, eval_time: 250m, exp_alerts: []}]
  - interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="db",instance="a"}', values: _x100 0+10x150}
      - {series: 'etcd_server_quota_backend_bytes{job="db",instance="a"}', values: 3000x250}
    alert_rule_test: [{alertname: CeteraQuotaFullSoon, eval_time: 250m, exp_alerts: []}]
  - interval: 1m
    input_series:
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="db",instance="a"}', values: 0+1x250}
      - {series: 'etcd_server_quota_backend_bytes{job="db",instance="a"}', values: -1x250}
    alert_rule_test: [{alertname: CeteraQuotaFullSoon, eval_time: 250m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'etcd_debugging_server_alarms{job="db",instance="a",alarm_type="NOSPACE"}', values: 1x5}
    alert_rule_test:
      - alertname: CeteraNoSpaceAlarm
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: db}
            exp_annotations:
              summary: db has reached its quota and refuses writes.
              runbook_url: docs/operations.md#nospace
  - interval: 1m
    input_series:
      - {series: 'etcd_debugging_server_alarms{job="db",instance="a",alarm_type="CORRUPT"}', values: 1x5}
    alert_rule_test: [{alertname: CeteraNoSpaceAlarm, eval_time: 5m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'etcd_debugging_server_alarms{job="db",instance="a",alarm_type="CORRUPT"}', values: 1x5}
    alert_rule_test:
      - alertname: CeteraCorruptAlarm
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: db}
            exp_annotations:
              summary: A member of db has corrupt data.
              runbook_url: docs/operations.md#corrupt
  - interval: 1m
    input_series:
      - {series: 'etcd_debugging_server_alarms{job="db",instance="a",alarm_type="NOSPACE"}', values: 1x5}
    alert_rule_test: [{alertname: CeteraCorruptAlarm, eval_time: 5m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'cetera_disk_available_bytes{job="db",instance="a",dir="data"}', values: 9x10}
      - {series: 'cetera_disk_size_bytes{job="db",instance="a",dir="data"}', values: 100x10}
    alert_rule_test:
      - alertname: CeteraDiskAlmostFull
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a, dir: data}
            exp_annotations:
              summary: The data disk of a is more than 90% full.
              runbook_url: docs/operations.md#full-or-hung-backend-disk
  - interval: 1m
    input_series:
      - {series: 'cetera_disk_available_bytes{job="db",instance="a",dir="data"}', values: 11x10}
      - {series: 'cetera_disk_size_bytes{job="db",instance="a",dir="data"}', values: 100x10}
    alert_rule_test: [{alertname: CeteraDiskAlmostFull, eval_time: 10m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="db",instance="a",le="0.128"}', values: 0+980x25}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="db",instance="a",le="0.256"}', values: 0+1000x25}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="db",instance="a",le="+Inf"}', values: 0+1000x25}
    alert_rule_test:
      - alertname: CeteraDiskSlow
        eval_time: 25m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a}
            exp_annotations:
              summary: More than 1% of the WAL syncs of a take over 128 ms.
              runbook_url: docs/monitoring.md#a-slow-member
  - interval: 1m
    input_series:
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="db",instance="a",le="0.128"}', values: 0+995x25}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="db",instance="a",le="0.256"}', values: 0+1000x25}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="db",instance="a",le="+Inf"}', values: 0+1000x25}
    alert_rule_test: [{alertname: CeteraDiskSlow, eval_time: 25m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{job="db",instance="a"}', values: 0x5}
    alert_rule_test:
      - alertname: CeteraNoLeader
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, job: db, instance: a}
            exp_annotations:
              summary: a has no leader.
              runbook_url: docs/doctor.md
  - interval: 1m
    input_series:
      - {series: 'etcd_server_has_leader{job="db",instance="a"}', values: 1 1 1 1 1 0}
    alert_rule_test: [{alertname: CeteraNoLeader, eval_time: 5m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'etcd_server_proposals_applied_total{job="db",instance="a"}', values: 0+50x15}
      - {series: 'etcd_server_proposals_committed_total{job="db",instance="b"}', values: 0+100x15}
    alert_rule_test:
      - alertname: CeteraMemberLagging
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a}
            exp_annotations:
              summary: a is more than a minute behind its cluster.
              runbook_url: docs/monitoring.md#a-slow-member
  - interval: 1m
    input_series:
      - {series: 'etcd_server_proposals_applied_total{job="db",instance="a"}', values: 0+100x15}
      - {series: 'etcd_server_proposals_committed_total{job="db",instance="b"}', values: 50+100x15}
      - {series: 'etcd_server_proposals_committed_total{job="other",instance="a"}', values: 9000x15}
    alert_rule_test: [{alertname: CeteraMemberLagging, eval_time: 15m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'cetera_memory_budget_used_bytes{job="db",instance="a",budget="state"}', values: 81x15}
      - {series: 'cetera_memory_budget_limit_bytes{job="db",instance="a",budget="state"}', values: 100x15}
    alert_rule_test:
      - alertname: CeteraStateMemoryAlmostFull
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a, budget: state}
            exp_annotations:
              summary: a will soon refuse new leases, users and v2 keys.
              runbook_url: docs/limits.md#keys-leases-and-users
  - interval: 1m
    input_series:
      - {series: 'cetera_memory_budget_used_bytes{job="db",instance="a",budget="state"}', values: 79x15}
      - {series: 'cetera_memory_budget_limit_bytes{job="db",instance="a",budget="state"}', values: 100x15}
    alert_rule_test: [{alertname: CeteraStateMemoryAlmostFull, eval_time: 15m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - series: 'cetera_certificate_expiry_timestamp_seconds{job="db",instance="a",file="tls.crt"}'
        values: 1123200x15
    alert_rule_test:
      - alertname: CeteraCertificateExpiresSoon
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a, file: tls.crt}
            exp_annotations:
              summary: tls.crt of a expires within 14 days.
              runbook_url: docs/security.md#rotating-certificates
  - interval: 1m
    input_series:
      - series: 'cetera_certificate_expiry_timestamp_seconds{job="db",instance="a",file="tls.crt"}'
        values: 1296000x15
    alert_rule_test: [{alertname: CeteraCertificateExpiresSoon, eval_time: 15m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'cetera_certificate_expiry_timestamp_seconds{job="db",instance="a",file="tls.crt"}', values: 86400x15}
    alert_rule_test:
      - alertname: CeteraCertificateExpiring
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, job: db, instance: a, file: tls.crt}
            exp_annotations:
              summary: tls.crt of a expires within 2 days, or has expired.
              runbook_url: docs/security.md#rotating-certificates
  - interval: 1m
    input_series:
      - series: 'cetera_certificate_expiry_timestamp_seconds{job="db",instance="a",file="tls.crt"}'
        values: 259200x15
    alert_rule_test: [{alertname: CeteraCertificateExpiring, eval_time: 15m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - series: 'cetera_client_certificate_expiry_timestamp_seconds{job="db",instance="a",name="app"}'
        values: 86400x15
      - series: 'cetera_client_certificate_lifetime_seconds{job="db",instance="a",name="app"}'
        values: 31536000x15
    alert_rule_test:
      - alertname: CeteraClientCertificateExpiresSoon
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a, name: app}
            exp_annotations:
              summary: The certificate of client app at a expires soon, or has expired.
              runbook_url: docs/security.md#client-certificates-in-use
  - interval: 1m
    input_series:
      - series: 'cetera_client_certificate_expiry_timestamp_seconds{job="db",instance="a",name="app"}'
        values: 86400x15
      - series: 'cetera_client_certificate_lifetime_seconds{job="db",instance="a",name="app"}'
        values: 172800x15
    alert_rule_test: [{alertname: CeteraClientCertificateExpiresSoon, eval_time: 15m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'cetera_backup_revision{job="db",instance="a"}', values: 1 1 stale}
    alert_rule_test:
      - alertname: CeteraBackupRecorderDown
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: critical, job: db}
            exp_annotations:
              summary: No backup recorder of db is recording.
              runbook_url: docs/backup.md#run-it-as-a-service
  - interval: 1m
    input_series:
      - {series: 'cetera_backup_revision{job="db",instance="a"}', values: 1 1 stale}
      - {series: 'cetera_backup_revision{job="db",instance="b"}', values: _ _ _ 1x15}
    alert_rule_test: [{alertname: CeteraBackupRecorderDown, eval_time: 15m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'cetera_backup_lag_seconds{job="db",instance="a"}', values: 30x10}
    alert_rule_test:
      - alertname: CeteraBackupLagging
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a}
            exp_annotations:
              summary: The backup of a is 30s behind.
              runbook_url: docs/backup.md#monitor
  - interval: 1m
    input_series:
      - {series: 'cetera_backup_lag_seconds{job="db",instance="a"}', values: 9x10}
    alert_rule_test: [{alertname: CeteraBackupLagging, eval_time: 10m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'cetera_backup_last_snapshot_timestamp_seconds{job="db",instance="a"}', values: 0x140}
    alert_rule_test:
      - alertname: CeteraBackupSnapshotOld
        eval_time: 140m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a}
            exp_annotations:
              summary: The backup of a has no snapshot from the last 2 hours.
              runbook_url: docs/backup.md#monitor
  - interval: 1m
    input_series:
      - {series: 'cetera_backup_last_snapshot_timestamp_seconds{job="db",instance="a"}', values: 3600x140}
    alert_rule_test: [{alertname: CeteraBackupSnapshotOld, eval_time: 140m, exp_alerts: []}]
  - interval: 1m
    input_series:
      - {series: 'cetera_backup_last_snapshot_timestamp_seconds{job="db",instance="a"}', values: 0x140}
      - {series: 'cetera_backup_standby{job="db",instance="a"}', values: 1x140}
    alert_rule_test: [{alertname: CeteraBackupSnapshotOld, eval_time: 140m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'cetera_backup_gaps_total{job="db",instance="a"}', values: 0x5 1x5}
    alert_rule_test:
      - alertname: CeteraBackupGap
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a}
            exp_annotations:
              summary: The backup of a has missed revisions and started a new chain.
              runbook_url: docs/backup.md#check
  - interval: 1m
    input_series:
      - {series: 'cetera_backup_gaps_total{job="db",instance="a"}', values: 1x70}
    alert_rule_test: [{alertname: CeteraBackupGap, eval_time: 70m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'cetera_limit_used{job="db",instance="a",limit="max-keys",prefix="/a/"}', values: 91x15}
      - {series: 'cetera_limit_max{job="db",instance="a",limit="max-keys",prefix="/a/"}', values: 100x15}
    alert_rule_test:
      - alertname: CeteraLimitAlmostReached
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a, limit: max-keys, prefix: /a/}
            exp_annotations:
              summary: max-keys of /a/ is more than 90% used.
              runbook_url: docs/usage.md#limits
  - interval: 1m
    input_series:
      - {series: 'cetera_limit_used{job="db",instance="a",limit="max-keys",prefix="/a/"}', values: 89x15}
      - {series: 'cetera_limit_max{job="db",instance="a",limit="max-keys",prefix="/a/"}', values: 100x15}
    alert_rule_test: [{alertname: CeteraLimitAlmostReached, eval_time: 15m, exp_alerts: []}]
  - interval: 1m
    input_series:
      - {series: 'cetera_limit_used{job="db",instance="a",limit="writes-per-second",user="batch"}', values: 100x15}
      - {series: 'cetera_limit_max{job="db",instance="a",limit="writes-per-second",user="batch"}', values: 100x15}
    alert_rule_test: [{alertname: CeteraLimitAlmostReached, eval_time: 15m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - series: 'cetera_limit_refusals_total{job="db",instance="a",limit="writes-per-second",user="batch"}'
        values: 0+5x20
    alert_rule_test:
      - alertname: CeteraLimitRefusing
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a, limit: writes-per-second, user: batch}
            exp_annotations:
              summary: writes-per-second of batch keeps refusing requests.
              runbook_url: docs/usage.md#limits
  - interval: 1m
    input_series:
      - series: 'cetera_limit_refusals_total{job="db",instance="a",limit="writes-per-second",user="batch"}'
        values: 0x15 5x5
    alert_rule_test: [{alertname: CeteraLimitRefusing, eval_time: 20m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'cetera_limits_file_valid{job="db",instance="a"}', values: 0x10}
    alert_rule_test:
      - alertname: CeteraLimitsFileInvalid
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a}
            exp_annotations:
              summary: a cannot reload its limits file and keeps the previous limits.
              runbook_url: docs/usage.md#limits
  - interval: 1m
    input_series:
      - {series: 'cetera_limits_file_valid{job="db",instance="a"}', values: 1x10}
    alert_rule_test: [{alertname: CeteraLimitsFileInvalid, eval_time: 10m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'cetera_audit_dropped_lines_total{job="db",instance="a"}', values: 0x5 7x5}
    alert_rule_test:
      - alertname: CeteraAuditLinesDropped
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a}
            exp_annotations:
              summary: a has dropped lines of its audit log.
              runbook_url: docs/usage.md#audit-log
  - interval: 1m
    input_series:
      - {series: 'cetera_audit_dropped_lines_total{job="db",instance="a"}', values: 7x20}
    alert_rule_test: [{alertname: CeteraAuditLinesDropped, eval_time: 20m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'up{job="etcd",instance="a"}', values: 0x10}
    alert_rule_test:
      - alertname: CeteraMembersDown
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: etcd}
            exp_annotations:
              summary: No member of etcd responds.
              runbook_url: docs/troubleshooting.md
  - interval: 1m
    input_series:
      - {series: 'up{job="etcd",instance="a"}', values: 0x10}
      - {series: 'up{job="etcd",instance="b"}', values: 1x10}
      - {series: 'up{job="etcd-backup",instance="c"}', values: 0x10}
    alert_rule_test: [{alertname: CeteraMembersDown, eval_time: 10m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'cetera_failover_slow_disk{job="db",instance="a"}', values: 1x10}
    alert_rule_test:
      - alertname: CeteraDiskStalled
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a}
            exp_annotations:
              summary: a has a slow or hung disk.
              runbook_url: docs/failover.md#finding-the-fault
  - interval: 1m
    input_series:
      - {series: 'cetera_failover_slow_disk{job="db",instance="a"}', values: 0x9 1}
    alert_rule_test: [{alertname: CeteraDiskStalled, eval_time: 10m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'cetera_failover_cut_link{job="db",instance="a",Remote="b"}', values: 1x10}
    alert_rule_test:
      - alertname: CeteraLinkCut
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: db, instance: a, Remote: b}
            exp_annotations:
              summary: a has no link to member b.
              runbook_url: docs/failover.md#finding-the-fault
  - interval: 1m
    input_series:
      - {series: 'cetera_failover_cut_link{job="db",instance="a",Remote="b"}', values: 0x9 1}
    alert_rule_test: [{alertname: CeteraLinkCut, eval_time: 10m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'cetera_split_peers{job="db",instance="a"}', values: 1x10}
      - {series: 'cetera_split_peers{job="db",instance="b"}', values: 0x10}
    alert_rule_test:
      - alertname: CeteraClusterSplit
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: db}
            exp_annotations:
              summary: db was called by former members, which may have accepted writes as a second cluster.
              runbook_url: docs/operations.md#two-clusters
  - interval: 1m
    input_series:
      - {series: 'cetera_split_peers{job="db",instance="a"}', values: 1x5 0x5}
    alert_rule_test: [{alertname: CeteraClusterSplit, eval_time: 10m, exp_alerts: []}]

  - interval: 1m
    input_series:
      - {series: 'cetera_failover_stalled{job="db",instance="a"}', values: 1x10}
    alert_rule_test:
      - alertname: CeteraMemberStalled
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: critical, job: db, instance: a}
            exp_annotations:
              summary: a has a hung or full disk. Stop no other member.
              runbook_url: docs/failover.md#finding-the-fault
  - interval: 1m
    input_series:
      - {series: 'cetera_failover_stalled{job="db",instance="a"}', values: 0x9 1}
    alert_rule_test: [{alertname: CeteraMemberStalled, eval_time: 10m, exp_alerts: []}]
