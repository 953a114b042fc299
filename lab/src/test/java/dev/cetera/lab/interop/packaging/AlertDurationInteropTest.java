package dev.cetera.lab.interop.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import dev.cetera.lab.cluster.Program;
import dev.cetera.testkit.TestScope;
import java.nio.file.Files;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/// When each alert starts and ends. [ChartMonitoringInteropTest] has the jobs that never had a target.
@Tag("interop")
@Tag("release")
class AlertDurationInteropTest {
    @RegisterExtension
    final TestScope scope = new TestScope();

    @Test
    void eachAlertFiresForAFaultFromTheFirstScrapeAndLastsUntilItEnds() throws Exception {
        var cases = new AlertCases();
        cases.addLastingFault(
                "CeteraQuotaAlmostFull",
                "etcd_mvcc_db_total_size_in_bytes{job='etcd'} 81 10",
                "etcd_server_quota_backend_bytes{job='etcd'} 100 100");
        cases.addLastingFault(
                "CeteraQuotaFullSoon",
                "etcd_mvcc_db_total_size_in_bytes{job='etcd'} 0+1 465",
                "etcd_server_quota_backend_bytes{job='etcd'} 600 100000");
        cases.addLastingFault(
                "CeteraNoSpaceAlarm", "etcd_debugging_server_alarms{job='etcd',alarm_type='NOSPACE'} 1 0");
        cases.addLastingFault(
                "CeteraCorruptAlarm", "etcd_debugging_server_alarms{job='etcd',alarm_type='CORRUPT'} 1 0");
        cases.addLastingFault(
                "CeteraDiskAlmostFull",
                "cetera_disk_available_bytes{job='etcd'} 5 50",
                "cetera_disk_size_bytes{job='etcd'} 100 100");
        cases.addLastingFault(
                "CeteraDiskSlow",
                "etcd_disk_wal_fsync_duration_seconds_bucket{job='etcd',le='0.256'} 0 0+9",
                "etcd_disk_wal_fsync_duration_seconds_bucket{job='etcd',le='0.1'} 0 0+9",
                "etcd_disk_wal_fsync_duration_seconds_bucket{job='etcd',le='+Inf'} 0+9 0+9");
        cases.addLastingFault("CeteraMembersDown", "up{job='etcd'} 0 1");
        cases.addLastingFault("CeteraClusterSplit", "cetera_split_peers{job='etcd'} 1 0");
        cases.addLastingFault("CeteraNoLeader", "etcd_server_has_leader{job='etcd'} 0 1");
        cases.addLastingFault(
                "CeteraMemberLagging",
                "etcd_server_proposals_applied_total{job='etcd'} 1 9",
                "etcd_server_proposals_committed_total{job='etcd'} 9 9");
        cases.addLastingFault(
                "CeteraStateMemoryAlmostFull",
                "cetera_memory_budget_used_bytes{job='etcd',budget='state'} 90 10",
                "cetera_memory_budget_limit_bytes{job='etcd',budget='state'} 100 100");
        cases.addLastingFault(
                "CeteraCertificateExpiresSoon", "cetera_certificate_expiry_timestamp_seconds{job='etcd'} 1 9000000");
        cases.addLastingFault(
                "CeteraCertificateExpiring", "cetera_certificate_expiry_timestamp_seconds{job='etcd'} 1 9000000");
        cases.addLastingFault(
                "CeteraClientCertificateExpiresSoon",
                "cetera_client_certificate_expiry_timestamp_seconds{job='etcd'} 1 9000000",
                "cetera_client_certificate_lifetime_seconds{job='etcd'} 9000000 9000000");
        cases.addLastingFault("CeteraBackupLagging", "cetera_backup_lag_seconds{job='etcd'} 30 1");
        cases.addLastingFault(
                "CeteraBackupSnapshotOld", "cetera_backup_last_snapshot_timestamp_seconds{job='etcd'} 0 120000");
        cases.addLastingFault("CeteraBackupGap", "cetera_backup_gaps_total{job='etcd'} 1+1 466");
        cases.addLastingFault(
                "CeteraLimitAlmostReached",
                "cetera_limit_used{job='etcd',limit='max-keys'} 95 5",
                "cetera_limit_max{job='etcd',limit='max-keys'} 100 100");
        cases.addLastingFault("CeteraLimitRefusing", "cetera_limit_refusals_total{job='etcd'} 1+1 466");
        cases.addLastingFault("CeteraMemberStalled", "cetera_failover_stalled{job='etcd'} 1 0");
        cases.addLastingFault("CeteraDiskStalled", "cetera_failover_slow_disk{job='etcd'} 1 0");
        cases.addLastingFault("CeteraLinkCut", "cetera_failover_cut_link{job='etcd'} 1 0");
        cases.addLastingFault("CeteraLimitsFileInvalid", "cetera_limits_file_valid{job='etcd'} 0 1");
        cases.addLastingFault("CeteraAuditLinesDropped", "cetera_audit_dropped_lines_total{job='etcd'} 1+1 466");

        var recorderDownAlert = "CeteraBackupRecorderDown";
        cases.addLastingFault(
                recorderDownAlert, "up{job='cetera-backup'} 0 1", "cetera_backup_revision{job='cetera-backup'} _ 1");
        cases.addLastingFault(
                recorderDownAlert, "cetera_backup_revision{job='any'} 1 1", "cetera_backup_connected{job='any'} 0 1");
        cases.expectFiringAt(
                30 * 60, recorderDownAlert, "up{job='any'} 1 0x460", "cetera_backup_revision{job='any'} 1 stale");

        // Single events before the first scrape: of a new target, after a long outage, and with the previous count.
        var gaps = "cetera_backup_gaps_total{job='any'} ";
        cases.expectFiringAt(52, "CeteraBackupGap", gaps + "1x20");
        cases.expectFiringAt(52, "CeteraBackupGap", gaps + "1 stale");
        cases.expectFiringAt(140, "CeteraBackupGap", gaps + "0x5 stale _x22 1x20");
        cases.expectFiringAt(
                140,
                "CeteraBackupGap",
                gaps + "1x40",
                "cetera_backup_last_gap_timestamp_seconds{job='any'} 1x29 7200x10");
        cases.expectFiringAt(8, "CeteraAuditLinesDropped", "cetera_audit_dropped_lines_total{job='any'} 7x5");

        var rules = Files.readString(Program.repository().resolve("packaging/helm/cetera/monitoring/alerts.yaml"));
        assertThat(Pattern.compile("- alert: (\\w+)").matcher(rules).results().map(match -> match.group(1)))
                .containsExactlyInAnyOrderElementsOf(cases.alerts());
        cases.run(scope.directory(), rules);
    }
}
