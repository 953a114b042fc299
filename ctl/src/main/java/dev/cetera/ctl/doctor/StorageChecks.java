package dev.cetera.ctl.doctor;

import dev.cetera.ctl.rpc.HistoryShare;
import dev.cetera.ctl.rpc.RpcException;
import dev.cetera.golang.GoHumanize;
import dev.cetera.mvcc.KvHash;
import org.jspecify.annotations.Nullable;

/// Checks a member's quota usage, compaction and disk latency. Stateless.
final class StorageChecks {
    static final String SLOW_DISK_REMEDY =
            "iostat -x 1  # on its host; give the data directory a faster or dedicated disk";

    static final long DEFAULT_QUOTA_BYTES = 2L << 30;

    private static final int QUOTA_WARNING_PERCENT = 80;
    private static final long MIN_FRAGMENTED_BYTES = 100_000_000;
    private static final long MAX_HISTORY_REVISIONS = 100_000;
    private static final long MIN_LATENCY_SAMPLES = 100;

    /// A large backend needs longer than the default of 5 s.
    private static final String LONG_TIMEOUT = " --command-timeout 10m";

    private StorageChecks() {}

    /// Runs the checks for one live member.
    ///
    /// @param hash null if the member reported none
    static void run(MemberState member, @Nullable KvHash hash, Findings findings) {
        var metrics = member.metrics();
        var status = member.status();
        long size = status != null
                ? status.getDbSize()
                : metrics.value("etcd_mvcc_db_total_size_in_bytes").orElse(0);
        long inUse = member.bytesInUse();
        long quota = status != null && status.getDbSizeQuota() != 0
                ? status.getDbSizeQuota()
                : metrics.value("etcd_server_quota_backend_bytes").orElse(0);
        checkQuota(
                member.name(),
                size,
                quota,
                reclaimRemedy(member.revision(), hash == null ? 0 : hash.compactRevision()),
                findings);
        if (inUse > 0 && size - inUse > Math.max(inUse, MIN_FRAGMENTED_BYTES)) {
            findings.add(
                    Severity.INFO,
                    Check.FRAGMENTATION,
                    member.name(),
                    "only " + GoHumanize.bytes(inUse) + " of its backend's " + GoHumanize.bytes(size) + " are in use",
                    "ceteractl defrag --endpoints " + Remedies.quote(member.endpoint()) + LONG_TIMEOUT);
        }
        // In some Go releases this metric is 0 from a restart until the next compaction, so 0 means unknown.
        long compactRevision = hash != null
                ? hash.compactRevision()
                : metrics.value("etcd_debugging_mvcc_compact_revision").orElse(0);
        if (hash != null || compactRevision > 0) {
            checkCompaction(member.name(), member.revision(), compactRevision, percent(size, quota), findings);
        }
        checkLatency(member, "WAL fsyncs", "etcd_disk_wal_fsync_duration_seconds", 128, findings);
        checkLatency(member, "backend commits", "etcd_disk_backend_commit_duration_seconds", 256, findings);
    }

    /// Reports a backend that is close to its quota.
    ///
    /// @param quota 0 if it is unknown, and negative if there is none
    static void checkQuota(String member, long size, long quota, String remedy, Findings findings) {
        long percent = percent(size, quota);
        // If the quota is unknown and the size exceeds the default, either an alarm is already reported or the real
        // quota is larger.
        if (percent >= QUOTA_WARNING_PERCENT && (quota != 0 || percent <= 100)) {
            findings.add(
                    Severity.WARNING,
                    Check.QUOTA,
                    member,
                    "its backend has " + GoHumanize.bytes(size) + ", " + percent + "% of the "
                            + (quota == 0
                                    ? "default quota; the configured one is not visible"
                                    : "quota of " + GoHumanize.bytes(quota)),
                    remedy);
        }
    }

    static long percent(long size, long quota) {
        return quota < 0 ? 0 : size * 100 / (quota == 0 ? DEFAULT_QUOTA_BYTES : quota);
    }

    /// Returns the remedy for a full backend. It omits the compaction if `revision` is already compacted, because
    /// repeating it is an error.
    static String reclaimRemedy(long revision, long compactRevision) {
        return "# If live keys fill the quota, raise --quota-backend-bytes, or delete some and run the doctor again.\n"
                + (revision > 0 && revision == compactRevision ? "" : compactCommands(revision) + "\n")
                + "ceteractl defrag --cluster"
                + LONG_TIMEOUT;
    }

    private static String compactCommands(long revision) {
        return "# " + HistoryShare.ADVICE + "\nceteractl compaction --physical "
                + (revision > 0 ? revision : "REVISION") + LONG_TIMEOUT;
    }

    /// Reports an excessive history. A busy cluster has a long history even with regular compactions, so that is
    /// reported only once it uses much of the quota.
    ///
    /// @param compactRevision zero or negative if there was never a compaction
    static void checkCompaction(
            String member, long revision, long compactRevision, long quotaPercent, Findings findings) {
        long historyRevisions = revision - Math.max(0, compactRevision);
        if (historyRevisions > MAX_HISTORY_REVISIONS && (compactRevision <= 0 || quotaPercent >= 50)) {
            findings.add(
                    Severity.WARNING,
                    Check.NO_COMPACTION,
                    member,
                    "keeps " + historyRevisions + " revisions"
                            + (compactRevision <= 0 ? " and has never been compacted" : " since its last compaction"),
                    compactCommands(revision) + "  # and set --auto-compaction-retention");
        }
    }

    /// Reports a large backend that is mostly history. It is skipped before a change of release, where it would only
    /// add load.
    ///
    /// @param compactRevision zero or negative if there is none or it is unknown
    static void checkHistory(ClusterClient client, MemberState member, long compactRevision, Findings findings) {
        if (findings.target() != null
                || member.bytesInUse() < HistoryShare.NOTABLE_BYTES
                || member.revision() == compactRevision) {
            return;
        }
        try {
            var verdict = PrefixSizes.ofMember(client, member, PrefixSizes.Purpose.HISTORY)
                    .historyVerdict();
            if (!verdict.isEmpty()) {
                findings.add(
                        Severity.INFO,
                        Check.HISTORY,
                        Findings.CLUSTER,
                        verdict,
                        "# Before the next compaction, which erases the history:\n" + HistoryShare.COMMANDS);
            }
        } catch (RpcException e) {
            findings.addNotChecked(
                    Findings.CLUSTER,
                    "the size of the history: " + e.getMessage(),
                    ClusterClient.isDenied(e) ? Remedies.USE_ROOT : "");
        }
    }

    /// Reports a slow disk if more than 1% of a histogram's samples exceed the limit.
    ///
    /// @param limitMillis a bucket boundary of the histogram
    private static void checkLatency(
            MemberState member, String operations, String histogram, int limitMillis, Findings findings) {
        long count = member.metrics().value(histogram + "_count").orElse(0);
        long slowCount = count
                - member.metrics()
                        .value(histogram + "_bucket{le=\"0." + limitMillis + "\"}")
                        .orElse(count);
        if (count >= MIN_LATENCY_SAMPLES && slowCount * 100 > count) {
            findings.add(
                    Severity.WARNING,
                    Check.SLOW_DISK,
                    member.name(),
                    slowCount + " of its " + count + " " + operations + " since its start took over " + limitMillis
                            + " ms",
                    SLOW_DISK_REMEDY);
        }
    }
}
