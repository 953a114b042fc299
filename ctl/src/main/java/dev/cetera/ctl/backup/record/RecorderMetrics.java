package dev.cetera.ctl.backup.record;

import java.math.BigDecimal;
import java.util.concurrent.atomic.AtomicLong;

/// The state of a [Recorder], which its threads share, and its Prometheus text format. Thread-safe.
public final class RecorderMetrics {
    private final AtomicLong gaps = new AtomicLong();
    private final AtomicLong snapshotFailures = new AtomicLong();
    private volatile long revision;
    private volatile long completeMillis = System.currentTimeMillis();
    private volatile long clusterRevision;
    private volatile long snapshotMillis;
    private volatile boolean connected;

    void committed(long newRevision, long newCompleteMillis) {
        revision = newRevision;
        completeMillis = newCompleteMillis;
    }

    /// Returns the last revision that is durable in the log.
    long revision() {
        return revision;
    }

    void clusterRevision(long reported) {
        clusterRevision = reported;
    }

    void connected(boolean now) {
        connected = now;
    }

    /// Records a snapshot.
    ///
    /// @param millis the time of the current chain's newest snapshot; 0 for none
    void snapshotTaken(long millis) {
        snapshotMillis = millis;
    }

    long snapshotMillis() {
        return snapshotMillis;
    }

    void countGap() {
        gaps.incrementAndGet();
    }

    void countSnapshotFailure() {
        snapshotFailures.incrementAndGet();
    }

    String text() {
        long lagMillis = Math.max(0, System.currentTimeMillis() - completeMillis);
        return metric("lag_seconds", "Time since the durable log last had every change.", seconds(lagMillis))
                + metric(
                        "lag_revisions",
                        "Revisions that the cluster has reported and the durable log lacks.",
                        Math.max(0, clusterRevision - revision))
                + metric("revision", "The last revision in the durable log.", revision)
                + metric("connected", "Whether a watch on a member is open.", connected ? 1 : 0)
                + metric(
                        "last_snapshot_timestamp_seconds",
                        "Time of the current chain's newest snapshot; 0 for none.",
                        seconds(snapshotMillis))
                + metric("snapshot_failures_total", "Snapshots that failed.", snapshotFailures.get())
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
