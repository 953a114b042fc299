# Prometheus alerts for Cetera and its backup recorder; see docs/monitoring.md. They complement etcd's published rules.
# Each cluster needs a job or a namespace of its own. Every selector starts with the same matcher on the job, which the
# Helm chart replaces by one for its release. Each runbook_url is relative to the directory that contains docs.
groups:
  - name: cetera-storage
    rules:
      # A negative quota means that there is none.
      - alert: CeteraQuotaAlmostFull
        expr: |-
          etcd_mvcc_db_total_size_in_bytes{job=~".+"}
            / (etcd_server_quota_backend_bytes{job=~".+"} > 0) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The backend of {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota.'
          runbook_url: docs/operations.md#reclaiming-disk-space
      # The value is in days. Three hours of history are required, so that loading a new cluster is not extrapolated.
      - alert: CeteraQuotaFullSoon
        expr: |-
          ((etcd_server_quota_backend_bytes{job=~".+"} > 0) - etcd_mvcc_db_total_size_in_bytes{job=~".+"})
            / (deriv(etcd_mvcc_db_total_size_in_bytes{job=~".+"}[6h]) > 0) / 86400 < 3
          and etcd_mvcc_db_total_size_in_bytes{job=~".+"} offset 3h
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: 'The backend of {{ $labels.instance }} reaches its quota in {{ $value | printf "%.1f" }} days.'
          runbook_url: docs/operations.md#compaction
      - alert: CeteraNoSpaceAlarm
        expr: max by (namespace, job) (etcd_debugging_server_alarms{job=~".+",alarm_type="NOSPACE"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} has reached its quota and refuses writes.'
          runbook_url: docs/operations.md#nospace
      - alert: CeteraCorruptAlarm
        expr: max by (namespace, job) (etcd_debugging_server_alarms{job=~".+",alarm_type="CORRUPT"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'A member of {{ $labels.job }} has corrupt data.'
          runbook_url: docs/operations.md#corrupt
      - alert: CeteraDiskAlmostFull
        expr: cetera_disk_available_bytes{job=~".+"} / cetera_disk_size_bytes{job=~".+"} < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.dir }} disk of {{ $labels.instance }} is more than 90% full.'
          runbook_url: docs/operations.md#full-or-hung-backend-disk
      - alert: CeteraDiskSlow
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".+"}[5m])) > 0.128
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'More than 1% of the WAL syncs of {{ $labels.instance }} take over 128 ms.'
          runbook_url: docs/monitoring.md#a-slow-member
  - name: cetera-members
    rules:
      # All other alerts on members need their metrics, so this one takes their place. It selects jobs as etcd's rules do.
      - alert: CeteraMembersDown
        expr: max by (namespace, job) (up{job=~".+",job=~".*etcd.*",job!~".*(cetera|etcd).*backup"}) == 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'No member of {{ $labels.job }} responds.'
          runbook_url: docs/troubleshooting.md
      - alert: CeteraNoLeader
        expr: etcd_server_has_leader{job=~".+"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has no leader.'
          runbook_url: docs/doctor.md
      - alert: CeteraClusterSplit
        expr: max by (namespace, job) (cetera_split_peers{job=~".+"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} was called by former members, which may have accepted writes as a second cluster.'
          runbook_url: docs/operations.md#two-clusters
      # Compares with an earlier commit index, because members are scraped at different moments.
      - alert: CeteraMemberLagging
        expr: |-
          etcd_server_proposals_applied_total{job=~".+"} < on (namespace, job) group_left ()
            max by (namespace, job) (etcd_server_proposals_committed_total{job=~".+"} offset 1m)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is more than a minute behind its cluster.'
          runbook_url: docs/monitoring.md#a-slow-member
      - alert: CeteraStateMemoryAlmostFull
        expr: |-
          cetera_memory_budget_used_bytes{job=~".+",budget="state"} / cetera_memory_budget_limit_bytes{job=~".+"} > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} will soon refuse new leases, users and v2 keys.'
          runbook_url: docs/limits.md#keys-leases-and-users
      - alert: CeteraCertificateExpiresSoon
        expr: (cetera_certificate_expiry_timestamp_seconds{job=~".+"} - time()) / 86400 < 14
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.file }} of {{ $labels.instance }} expires within 14 days.'
          runbook_url: docs/security.md#rotating-certificates
      - alert: CeteraCertificateExpiring
        expr: (cetera_certificate_expiry_timestamp_seconds{job=~".+"} - time()) / 86400 < 2
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.file }} of {{ $labels.instance }} expires within 2 days, or has expired.'
          runbook_url: docs/security.md#rotating-certificates
      - alert: CeteraClientCertificateExpiresSoon
        # Short-lived certificates are usually renewed before the last quarter of their lifetime.
        expr: >-
          cetera_client_certificate_expiry_timestamp_seconds{job=~".+"} - time()
          < clamp_max(cetera_client_certificate_lifetime_seconds{job=~".+"} / 4, 14 * 86400)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The certificate of client {{ $labels.name }} at {{ $labels.instance }} expires soon, or has expired.'
          runbook_url: docs/security.md#client-certificates-in-use
  - name: cetera-backup
    rules:
      # A job is a recorder's by its name, by its metrics of the last day, or by this alert while it has a target. A
      # recorder that never connects does not count, because it may be exiting at each start.
      - alert: CeteraBackupRecorderDown
        expr: |-
          (
            group by (namespace, job) (up{job=~".+",job=~".*(cetera|etcd).*backup"})
            or group by (namespace, job) (last_over_time(cetera_backup_revision{job=~".+"}[1d]))
            or group by (namespace, job) (ALERTS{job=~".+",alertname="CeteraBackupRecorderDown"})
              and group by (namespace, job) (up{job=~".+"})
          ) unless group by (namespace, job) (
            cetera_backup_revision{job=~".+"}
              unless (cetera_backup_connected{job=~".+"} == 0 unless cetera_backup_standby{job=~".+"} == 1)
          )
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: 'No backup recorder of {{ $labels.job }} is recording.'
          runbook_url: docs/backup.md#run-it-as-a-service
      - alert: CeteraBackupLagging
        expr: cetera_backup_lag_seconds{job=~".+"} > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The backup of {{ $labels.instance }} is {{ $value | humanizeDuration }} behind.'
          runbook_url: docs/backup.md#monitor
      # Two default snapshot intervals. The metric is 0 without a snapshot, and a standby recorder takes none.
      - alert: CeteraBackupSnapshotOld
        expr: |-
          time() - cetera_backup_last_snapshot_timestamp_seconds{job=~".+"} > 2 * 3600
            unless cetera_backup_standby{job=~".+"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The backup of {{ $labels.instance }} has no snapshot from the last 2 hours.'
          runbook_url: docs/backup.md#monitor
      # Lasts an hour. A recorder usually finds a gap before its first scrape, and increase() ignores a first value.
      - alert: CeteraBackupGap
        expr: |-
          time() - (max_over_time(cetera_backup_last_gap_timestamp_seconds{job=~".+"}[1h]) > 0) < 3600
          or increase(cetera_backup_gaps_total{job=~".+"}[1h]) > 0
          or (max_over_time(cetera_backup_gaps_total{job=~".+"}[1h]) > 0
            unless last_over_time(cetera_backup_gaps_total{job=~".+"}[10m] offset 1h))
        labels: {severity: warning}
        annotations:
          summary: 'The backup of {{ $labels.instance }} has missed revisions and started a new chain.'
          runbook_url: docs/backup.md#check
  - name: cetera-usage
    rules:
      - alert: CeteraLimitAlmostReached
        expr: cetera_limit_used{job=~".+",limit=~"max-bytes|max-keys"} / cetera_limit_max{job=~".+"} > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.limit }} of {{ $labels.prefix }}{{ $labels.user }}{{ $labels.address }} is more than 90% used.
          runbook_url: docs/usage.md#limits
      - alert: CeteraDiskStalled
        expr: cetera_failover_slow_disk{job=~".+"} == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has a slow or hung disk.'
          runbook_url: docs/failover.md#finding-the-fault
      - alert: CeteraMemberStalled
        expr: cetera_failover_stalled{job=~".+"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has a hung or full disk. Stop no other member.'
          runbook_url: docs/failover.md#finding-the-fault
      - alert: CeteraLinkCut
        expr: cetera_failover_cut_link{job=~".+"} == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has no link to member {{ $labels.Remote }}.'
          runbook_url: docs/failover.md#finding-the-fault
      - alert: CeteraLimitRefusing
        expr: rate(cetera_limit_refusals_total{job=~".+"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.limit }} of {{ $labels.prefix }}{{ $labels.user }}{{ $labels.address }} keeps refusing requests.
          runbook_url: docs/usage.md#limits
      - alert: CeteraLimitsFileInvalid
        expr: cetera_limits_file_valid{job=~".+"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot reload its limits file and keeps the previous limits.'
          runbook_url: docs/usage.md#limits
      # Lasts 15 minutes. The second term finds the lines that were dropped before the first scrape.
      - alert: CeteraAuditLinesDropped
        expr: |-
          increase(cetera_audit_dropped_lines_total{job=~".+"}[15m]) > 0
          or (max_over_time(cetera_audit_dropped_lines_total{job=~".+"}[15m]) > 0
            unless last_over_time(cetera_audit_dropped_lines_total{job=~".+"}[10m] offset 15m))
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has dropped lines of its audit log.'
          runbook_url: docs/usage.md#audit-log
