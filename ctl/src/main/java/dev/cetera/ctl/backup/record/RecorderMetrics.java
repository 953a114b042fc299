package dev.cetera.ctl.backup.record;

import dev.cetera.ctl.backup.archive.Archive;
import dev.cetera.ctl.backup.archive.Envelope;
import java.math.BigDecimal;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// The state of a [Recorder], which its threads share, and its Prometheus text format. Thread-safe.
public final class RecorderMetrics {
    private final AtomicLong gaps = new AtomicLong();
    private final AtomicLong snapshotFailures = new AtomicLong();
    private final AtomicLong uploadFailures = new AtomicLong();
    private final long startMillis = System.currentTimeMillis();
    private volatile @Nullable Archive archive;
    private volatile long revision;

    // The end of the log in its destination, which for an archive is behind the commits. Guarded by `this`.
    private long storedRevision;
    private long completeMillis;

    private volatile boolean standby;
    private volatile long clusterRevision;
    private volatile long snapshotMillis;
    private volatile long gapMillis;
    private volatile boolean connected;

    /// Adds the metrics of an archive, and counts a revision as durable only when it is [#recordUpload].
    void setArchive(Archive destination) {
        archive = destination;
    }

    synchronized void recordCommit(long newRevision, long newCompleteMillis) {
        revision = newRevision;
        if (archive == null || newRevision == storedRevision) {
            storedRevision = newRevision;
            completeMillis = newCompleteMillis;
        }
    }

    synchronized void recordUpload(Envelope last) {
        if (last.sequence() > 0) {
            storedRevision = last.header().end().revision();
            completeMillis = Math.max(completeMillis, last.header().end().completeMillis());
        }
    }

    void setStandby(boolean value) {
        standby = value;
    }

    void countUploadFailure() {
        uploadFailures.incrementAndGet();
    }

    /// Returns the last committed revision.
    long revision() {
        return revision;
    }

    void setClusterRevision(long reportedRevision) {
        clusterRevision = reportedRevision;
    }

    void setConnected(boolean value) {
        connected = value;
    }

    /// Records a snapshot.
    ///
    /// @param millis the time of the current chain's newest snapshot; 0 for none
    void recordSnapshot(long millis) {
        snapshotMillis = millis;
    }

    long snapshotMillis() {
        return snapshotMillis;
    }

    void countGap() {
        gaps.incrementAndGet();
        gapMillis = System.currentTimeMillis();
    }

    void countSnapshotFailure() {
        snapshotFailures.incrementAndGet();
    }

    String text() {
        var destination = archive;
        if (destination == null) {
            return logText();
        }
        return logText()
                + metric("standby", "Whether this recorder waits while another one writes.", standby ? 1 : 0)
                + metric("spool_bytes", "Size of the log that waits for its upload.", destination.pendingBytes())
                + metric("upload_failures_total", "Uploads of the log that failed.", uploadFailures.get());
    }

    private synchronized String logText() {
        long lagMillis = Math.max(0, System.currentTimeMillis() - (completeMillis == 0 ? startMillis : completeMillis));
        return metric("lag_seconds", "Time since the durable log last had every change.", seconds(lagMillis))
                + metric(
                        "lag_revisions",
                        "Revisions that the cluster has reported and the durable log lacks.",
                        Math.max(0, clusterRevision - storedRevision))
                + metric("revision", "The last revision in the durable log.", storedRevision)
                + metric("connected", "Whether a watch on a member is open.", connected ? 1 : 0)
                + metric(
                        "last_snapshot_timestamp_seconds",
                        "Time of the current chain's newest snapshot; 0 for none.",
                        seconds(snapshotMillis))
                + metric("snapshot_failures_total", "Snapshots that failed.", snapshotFailures.get())
                + metric(
                        "last_gap_timestamp_seconds",
                        "Time at which this process last found a gap; 0 for never.",
                        seconds(gapMillis))
                + metric("gaps_total", "Gaps in the log, each of which started a new chain.", gaps.get());
    }

    private static String seconds(long millis) {
        return BigDecimal.valueOf(millis, 3).toPlainString();
    }

    private static String metric(String shortName, String help, Object value) {
        var name = "cetera_backup_" + shortName;
        var type = name.endsWith("_total") ? "counter" : "gauge";
        return "# HELP " + name + " " + help + "\n# TYPE " + name + " " + type + "\n" + name + " " + value + "\n";
    }
}
